/** kafka-broker-api-versions: the APIs and versions that each broker serves. Health checks of containers often run it. */
import type { Broker } from '../../client/cluster.ts'
import type { BrokerVersions } from '../../client/connection.ts'
import {
  clientProperties,
  connect,
  CONNECTION_OPTIONS,
  OUTPUT_OPTION,
  wantsJson,
  namesBrokers,
} from '../connect.ts'
import { callFailureOf, messageOf } from '../failures.ts'
import { defineTool } from '../tool.ts'
import { KNOWN_APIS } from './kafka-broker-api-versions/known-apis.ts'

type ServedApi = BrokerVersions['apiKeys'][number] & { readonly name: string }
type Answer = Broker & ({ readonly apis: readonly ServedApi[] } | { readonly error: string })

const KNOWN = new Map(KNOWN_APIS.map(([key, name, oldest, newest]) => [key, { name, oldest, newest }]))

/** A health check must not wait for a whole minute. */
const TIMEOUT_MS = 5000

export const tool = defineTool({
  summary: 'Lists the APIs and versions that each broker serves.',
  examples: { '--bootstrap-server localhost:9092': 'Ask all brokers of a cluster' },
  options: { ...CONNECTION_OPTIONS, ...OUTPUT_OPTION },
  async run(given, terminal) {
    if (!namesBrokers(given, terminal)) given.required('bootstrap-server')
    const defaults = [['default.api.timeout.ms', `${TIMEOUT_MS}`] as const]
    const cluster = await connect(given, terminal, await clientProperties(given, terminal, { defaults }))
    const { brokers } = await cluster.metadata([])
    const ask = async (broker: Broker): Promise<Answer> => {
      try {
        const { apiKeys } = await cluster.connection(broker).versions()
        return {
          ...broker,
          apis: apiKeys.map((api) => ({ name: KNOWN.get(api.apiKey)?.name ?? 'UNKNOWN', ...api })),
        }
      } catch (error) {
        return { ...broker, error: messageOf(error) }
      }
    }
    const answers = await Promise.all(brokers.toSorted((a, b) => a.nodeId - b.nodeId).map(ask))
    if (wantsJson(given)) return terminal.json(answers)
    for (const answer of answers) {
      const { host, port, nodeId, rack } = answer
      const text =
        'error' in answer ? `ERROR: ${answer.error}` : `(\n\t${linesOf(answer.apis).join(',\n\t')}\n)`
      terminal.out(`${host}:${port} (id: ${nodeId} rack: ${rack} isFenced: false) -> ${text}`)
    }
  },
  report: (error, terminal) => terminal.err(callFailureOf(error)),
})

function linesOf(apis: readonly ServedApi[]): string[] {
  const lines = new Map<number, string>()
  for (const [key, name, , , internal] of KNOWN_APIS)
    if (!internal) lines.set(key, `${name}(${key}): UNSUPPORTED`)
  for (const api of apis) {
    const { name, apiKey, minVersion, maxVersion } = api
    const range = minVersion === maxVersion ? minVersion : `${minVersion} to ${maxVersion}`
    lines.set(apiKey, `${name}(${apiKey}): ${range}${verdictOn(api)}`)
  }
  return [...lines].sort(([a], [b]) => a - b).map(([, line]) => line)
}

function verdictOn({ apiKey, minVersion, maxVersion }: ServedApi): string {
  const known = KNOWN.get(apiKey)
  if (known === undefined) return ''
  if (minVersion > known.newest) return ' [unusable: node too new]'
  if (maxVersion < known.oldest) return ' [unusable: node too old]'
  return ` [usable: ${Math.min(maxVersion, known.newest)}]`
}
