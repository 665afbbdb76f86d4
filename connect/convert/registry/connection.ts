/** Finds a converter's registry and its login. The worker's keys and the task's login count only for the worker's own registry. */
import { ClientProperties, clusterOptionsOf } from '../../../client/properties.ts'
import { ConfigError } from '../../../common/properties/config-error.ts'
import { registryOptionsOf } from '../../../schemas/serdes/registry-properties.ts'
import { SchemaRegistry } from '../../../schemas/serdes/registry-client.ts'
import type { ConverterContext } from '../../plugin/plugins.ts'
import type { Properties } from '../../plugin/settings.ts'
import { noRegistry } from './urls.ts'

const URLS = 'schema.registry.url'
/** Other keys of a client could make the worker send the content of a file. */
const OF_REGISTRY =
  /^(schema\.registry\.(url|ssl\..*)|(schema\.registry\.)?(basic|bearer)\.auth\..*|sasl\.(jaas\.config|mechanism))$/
const OF_LOGIN = /^(schema\.registry\.)?(basic|bearer)\.auth\./
/** After this time, the task shows that it waits. Then it tries again. */
const TIMEOUT_MS = 10_000

function keysOf(properties: Properties, pattern: RegExp): [string, string][] {
  return Object.entries(properties).filter(([key, value]) => pattern.test(key) && value.trim() !== '')
}

export async function registryOf(
  {
    properties,
    workerProperties,
    clientProperties,
  }: Pick<ConverterContext, 'properties' | 'workerProperties' | 'clientProperties'>,
  part: string,
): Promise<SchemaRegistry> {
  const urlsOf = (all: Properties) =>
    new ClientProperties(all).list(URLS)?.map((url) => url.replace(/\/+$/, '')) ?? []
  const isWorkers = urlsOf(properties).every((url) => urlsOf(workerProperties).includes(url))
  const own = keysOf(properties, OF_REGISTRY)
  // Half of a login must not join the other half: the worker's secret could go to the connector's issuer of tokens.
  const hasLogin = own.some(([key]) => OF_LOGIN.test(key))
  const inherited = [
    ...keysOf(workerProperties, OF_REGISTRY).filter(([key]) => !(hasLogin && OF_LOGIN.test(key))),
    ...keysOf(clientProperties, /^sasl\./),
  ]
  const options = await registryOptionsOf(new ClientProperties([...(isWorkers ? inherited : []), ...own]), {
    cluster: isWorkers ? await clusterOptionsOf(new ClientProperties(clientProperties)) : undefined,
  })
  if (options === undefined) throw new ConfigError(noRegistry(part))
  return new SchemaRegistry({ ...options, timeoutMs: TIMEOUT_MS })
}
