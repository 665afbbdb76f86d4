/** `schemas` lists the subjects of the schema registry, imports another registry, and repairs its topic. */
import { Argument, Option } from 'commander'

import { counted } from '../../common/runtime/words.ts'
import { inLine } from '../../diagnosis/words.ts'
import type { Registry } from '../../schemas/registry/import.ts'
import type { Version } from '../../schemas/registry/records.ts'
import type { Rewritten } from '../../schemas/registry/rewrite.ts'
import type { RegistryAnswer, RegistryCall } from '../on-host/registry-call.ts'
import { EXIT_CODES, type Outcome } from '../operator/outcome.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import { clusterNameOption, type Place, verb } from './verb.ts'

interface Options {
  readonly commandConfig?: string
  readonly to?: string
  readonly dryRun?: true
  readonly acceptLoss?: true
}

const SHOWN_LINES = 20
const IF_INVALID =
  "The import keeps these versions, and other clients keep using them. brokerkit's serdes, tools and connectors cannot read their records. To register a corrected version, first set the subject's compatibility to NONE."

export const schemas = verb<Options>({
  name: 'schemas',
  summary: 'list the schemas, or import those of another registry',
  description:
    "list shows each subject with its latest version. import URL copies all schemas and settings of a registry with Confluent's API, and keeps " +
    'their ids and versions. It writes nothing if an id means another schema here, and you can repeat it. ' +
    'discard OFFSET lets the registry continue without a record of _schemas that it cannot read. ' +
    'rewrite makes each registry write what it has in memory and _schemas lacks, after that topic has lost records.',
  arguments: [
    new Argument('<action>', 'what to do').choices(['list', 'import', 'discard', 'rewrite']),
    new Argument('[what]', 'the URL for import, or the offset for discard'),
  ],
  options: [
    new Option(
      '--command-config <file>',
      'authentication and TLS settings for the source, such as basic.auth.user.info',
    ),
    new Option('--accept-loss', 'with rewrite: accept new schemas again, although earlier ones are lost'),
    new Option('--dry-run', 'only show what an import would do'),
    new Option('--to <file>', 'use the registry that these client settings name, such as one in a container'),
    clusterNameOption(),
  ],
  hosts: perform,
  local: perform,
})

async function perform(place: Place, options: Options, [action, what]: readonly string[]): Promise<Outcome> {
  if (action !== 'import' && (options.dryRun ?? options.commandConfig) !== undefined)
    throw new UsageError(
      '--dry-run and --command-config are only for: npm run provision -- schemas import URL',
    )
  if (action === 'list') return withRegistry(place, options, undefined, list)
  if (action === 'rewrite')
    return withRegistry(place, options, 'write the schemas to _schemas again', async (_, all) =>
      rewrite(await all(), options.acceptLoss === true),
    )
  if (action === 'discard') {
    if (!/^\d{1,15}$/.test(what ?? ''))
      throw new UsageError(
        'discard needs the offset that doctor names, as in: npm run provision -- schemas discard 17',
      )
    return withRegistry(place, options, `discard the record at offset ${what}`, async (ours) => {
      await ours.request('DELETE', `/unreadable/${what}`)
      const text = `The registry continues without the record at offset ${what}.`
      return { exitCode: EXIT_CODES.done, text, json: { ok: true, offset: Number(what) } }
    })
  }
  const url = URL.parse(what ?? '')
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new UsageError(
      'import needs the URL of a registry, as in: npm run provision -- schemas import https://old.example.com:8081',
    )
  if (url.password !== '')
    throw new UsageError(
      'other users can see a password in a command line. Write basic.auth.user.info=NAME:PASSWORD into a file, and pass --command-config FILE',
    )
  const source = await registryIn(options.commandConfig, url.href)
  const deed = options.dryRun ? undefined : `import the schemas of ${url.origin}`
  return withRegistry(place, options, deed, (ours) => importFrom(source, ours, options.dryRun === true))
}

async function list(ours: Registry): Promise<Outcome> {
  const latest = (await ours.request('GET', '/schemas?latestOnly=true')) as Version[]
  const subjects = latest.map(({ subject, version, id, schemaType = 'AVRO' }) => ({
    subject,
    version,
    id,
    type: schemaType,
  }))
  const lines = subjects.map(
    ({ subject, version, id, type }) => `${inLine(subject)}: version ${version}, id ${id}, ${type}`,
  )
  return {
    exitCode: EXIT_CODES.done,
    text: lines.join('\n') || 'The registry has no schemas.',
    json: { ok: true, subjects },
  }
}

/** Each registry may have other records in memory, so all write theirs before any accepts a loss. */
async function rewrite(registries: readonly Registry[], acceptsLoss: boolean): Promise<Outcome> {
  const ask = async (ours: Registry, query = '') =>
    (await ours.request('POST', `/rewrite${query}`, {})) as Rewritten
  const results: Rewritten[] = []
  for (const ours of registries) results.push(await ask(ours))
  const records = results.reduce((sum, result) => sum + result.records, 0)
  const wrote = `The registries wrote ${counted(records, 'record')} that _schemas lacked.`
  const isLost = !results.some(({ isWhole }) => isWhole)
  if (isLost && !acceptsLoss)
    throw new ProvisionError(
      `no registry has the first records of _schemas, so they still refuse new schemas. ${wrote} ` +
        'Restore the topic: docs/runbooks/removed-files.md#schemas-are-lost. To continue without the lost schemas, type: npm run provision -- schemas rewrite --accept-loss',
    )
  if (isLost) await ask(registries[0]!, '?acceptLoss=true')
  const text = isLost
    ? `${wrote} They accept new schemas again. The ids of lost schemas are not reused.`
    : wrote
  return { exitCode: EXIT_CODES.done, text, json: { ok: true, records, acceptedLoss: isLost } }
}

async function importFrom(source: Registry, ours: Registry, isTrial: boolean): Promise<Outcome> {
  const { importSchemas } = await import('../../schemas/registry/import.ts')
  const { clashes, ...result } = await importSchemas(source, ours, isTrial)
  const { added, present, subjects, leftOut, invalid, differences, reusedIds } = result
  if (clashes.length > 0)
    throw new ProvisionError(
      [
        `nothing was imported, because ${counted(clashes.length, 'version clashes', 'versions clash')}:`,
        ...clashes.slice(0, SHOWN_LINES).map((clash) => `  ${inLine(clash, 500)}`),
        'An id must never mean two schemas. Import into a cluster whose registry has not assigned these ids.',
      ].join('\n'),
    )
  const text = [
    `${isTrial ? 'An import would add' : 'Added'} ${added} versions. The source has ${subjects} subjects, and ${present} of their versions were here already.`,
    ...listed('LEFT OUT, because this registry does not support it', leftOut),
    ...listed('NOT VALID HERE, because this registry cannot parse them', invalid),
    ...(invalid.length === 0 ? [] : [IF_INVALID]),
    ...listed('NOT IMPORTED, because an import changes nothing that is here already', differences),
    ...(reusedIds.length === 0
      ? []
      : [
          `THIS CLUSTER MAY HAVE ASSIGNED IDS SUCH AS ${reusedIds[0]} BEFORE, until a deletion or a restore removed its schemas. Its old records with such an id now get the imported schema. That is right only if the source has the same schemas. If it does not, delete those records before anybody reads them.`,
        ]),
    'Repeat the import after the source has stopped accepting new schemas. Only then let producers register here.',
  ]
  return { exitCode: EXIT_CODES.done, text: text.join('\n'), json: { ok: true, dryRun: isTrial, ...result } }
}

function listed(title: string, lines: readonly string[]): string[] {
  if (lines.length === 0) return []
  return [`${lines.length} ${title}:`, ...lines.slice(0, SHOWN_LINES).map((line) => `  ${inLine(line, 500)}`)]
}

/** `url` replaces the one in the file. */
async function registryIn(file: string | undefined, url?: string): Promise<Registry> {
  const [{ ClientProperties }, { readClientProperties }, { SchemaRegistry }, { registryOptionsOf }] =
    await Promise.all([
      import('../../client/properties.ts'),
      import('../../client/properties-file.ts'),
      import('../../schemas/serdes/registry-client.ts'),
      import('../../schemas/serdes/registry-properties.ts'),
    ])
  try {
    const given = file === undefined ? new ClientProperties({}) : readClientProperties(file)
    const keys = Object.fromEntries(given.keys().map((key) => [key, given.text(key)]))
    const options = await registryOptionsOf(
      new ClientProperties({ ...keys, ...(url && { 'schema.registry.url': url }) }),
    )
    if (options === undefined) throw new Error(`${file} has no schema.registry.url`)
    return new SchemaRegistry(options)
  } catch (cause) {
    throw new ProvisionError((cause as Error).message, { cause })
  }
}

async function withRegistry(
  place: Place,
  { to }: Options,
  deed: string | undefined,
  work: (ours: Registry, all: () => Promise<Registry[]>) => Promise<Outcome>,
): Promise<Outcome> {
  const { RegistryAwayError, RegistryError } = await import('../../schemas/serdes/errors.ts')
  type Call = (call: RegistryCall) => Promise<RegistryAnswer>
  const registryAt = (call: Call): Registry => ({
    async request(method, path, body) {
      const result = await call({ method, path, body })
      if ('answer' in result) return result.answer
      throw new ProvisionError(inLine(result.failure, 2000))
    },
  })
  const through = (call: Call, all = async () => [call]): Promise<Outcome> =>
    work(registryAt(call), async () => (await all()).map(registryAt))
  try {
    const named = to === undefined ? undefined : await registryIn(to)
    if (named !== undefined) return await work(named, async () => [named])
    if (place.kind === 'local')
      return await through(await (await import('../local/registry-local.ts')).localRegistry(place.folder))
    const { target, ...options } = place
    return await (
      await import('../apply/registry-on-hosts.ts')
    ).withRegistryOnHosts(target, options, deed, through)
  } catch (cause) {
    if (!(cause instanceof RegistryError || cause instanceof RegistryAwayError)) throw cause
    throw new ProvisionError(inLine(cause.message, 2000), { cause })
  }
}
