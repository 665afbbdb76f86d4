/** The paths of Confluent's API, each with the right that it needs. `/import`, `/rewrite` and `/unreadable` are our own. */
import type { Logger } from '../../common/runtime/logger.ts'
import { SCHEMA_TYPES } from '../formats/load.ts'
import { rewrite } from './rewrite.ts'
import { type Caller, demand, lacksRight } from './access.ts'
import { adopt } from './adoption.ts'
import {
  deleteConfig,
  deleteMode,
  deleteSubject,
  deleteVersion,
  discard,
  setConfig,
  setMode,
} from './changes.ts'
import { incompatibilities, misreadings, sourceOf } from './compatibility.ts'
import { keepingIdentities, withStoredText } from './identity.ts'
import type { Judge } from './judge.ts'
import { configOf, modeOf, versionOf, versionsOf } from './lookups.ts'
import { type Definition, definitionOf, typeOf, type Version } from './records.ts'
import { Refusal } from './refusal.ts'
import { hasNumbersOf, lookUp, type Offer, printed, register } from './registration.ts'
import {
  type Body,
  configIn,
  definitionIn,
  idIn,
  modeIn,
  numberIn,
  parcelIn,
  subjectIn,
  versionIn,
} from './requests.ts'
import { demandVersion, hasRight, mayReadVersion, permittedSearch, readableVersion } from './rights.ts'
import type { State } from './state.ts'
import type { Store } from './store.ts'

export interface Call {
  readonly store: Store
  readonly judge: Judge
  readonly logger: Logger
  readonly caller: Caller
  readonly query: URLSearchParams
  readonly body: () => Body
  /** Adds the header Warning to the response. The text must be ASCII without quotes. */
  readonly warn: (text: string) => void
  clusterId(): Promise<string | null>
}

/** An answer that is the text of a schema, and not JSON around it. */
export class SchemaText {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** It gets the parts of the path that a `*` stands for. */
type Route = (call: Call, ...parts: string[]) => unknown

export const ROUTES: Readonly<Record<string, Route>> = {
  'GET /': () => ({}),
  'POST /': () => ({}),
  'GET /contexts': () => ['.'],
  'GET /v1/metadata/id': async (call) => ({
    scope: {
      path: [],
      clusters: { 'kafka-cluster': await call.clusterId(), 'schema-registry-cluster': 'schema-registry' },
    },
  }),

  'GET /schemas/types': () => SCHEMA_TYPES,
  'GET /schemas': (call) =>
    call.store.read(async (state) => {
      const all = (await listedSubjects(call, state)).flatMap((subject) =>
        listedVersions(call, state, subject).slice(flag(call, 'latestOnly') ? -1 : 0),
      )
      return page(call, all).map((one) => entityOf(one, one))
    }),
  'GET /schemas/ids/*': (call, id) =>
    call.store.recall(async (state) => ({
      ...(await formatted(call, state, await readableId(call, state, id))),
      ...(flag(call, 'fetchMaxId') && { maxId: state.highestId }),
    })),
  'GET /schemas/ids/*/schema': (call, id) =>
    call.store.recall(async (state) => textOf(call, state, await readableId(call, state, id))),
  'GET /schemas/ids/*/subjects': async (call, id) =>
    page(call, [...new Set((await usesOf(call, id)).map(({ subject }) => subject))]),
  'GET /schemas/ids/*/versions': async (call, id) =>
    page(call, await usesOf(call, id)).map(({ subject, version }) => ({ subject, version })),

  'GET /subjects': (call) => call.store.read(async (state) => page(call, await listedSubjects(call, state))),
  'GET /subjects/*/versions': (call, name) =>
    readSubject(call, name, (state, subject) => {
      versionsOf(state, subject, flag(call, 'deleted') || flag(call, 'deletedOnly'))
      return page(call, listedVersions(call, state, subject)).map(({ version }) => version)
    }),
  'GET /subjects/*/versions/*': (call, name, version) =>
    readVersion(call, name, version, async (state, found) =>
      entityOf(found, await formatted(call, state, found)),
    ),
  'GET /subjects/*/versions/*/schema': (call, name, version) =>
    readVersion(call, name, version, (state, found) => textOf(call, state, found)),
  'GET /subjects/*/versions/*/referencedby': (call, name, version) =>
    readVersion(call, name, version, (state, found) =>
      page(call, [...new Set(state.referrersOf(found).flatMap(({ id, deleted }) => (deleted ? [] : id)))]),
    ),
  'GET /subjects/*/metadata': (call, name) =>
    readSubject(call, name, async (state, subject) => {
      const [keys, values] = [call.query.getAll('key'), call.query.getAll('value')]
      const found = versionsOf(state, subject, flag(call, 'deleted')).findLast(({ metadata }) =>
        keys.every((key, index) => metadata?.properties?.[key] === values[index]),
      )
      if (found === undefined) throw new Refusal('noSchema', 'Schema not found')
      return entityOf(found, await formatted(call, state, found))
    }),
  'POST /subjects/*': (call, name) =>
    call.store.read(async (state) => {
      const subject = resolved(state, name)
      const { version: found } = await permittedSearch(call.caller, state, ['read', subject], async () => {
        const offer = await offerOf(call, subject)
        versionsOf(state, subject, flag(call, 'deleted'))
        return lookUp(state, call.judge, offer, flag(call, 'deleted'))
      })
      if (found === undefined) throw new Refusal('noSchema', 'Schema not found')
      return entityOf(found, await formatted(call, state, found))
    }),
  'POST /subjects/*/versions': registerSchema,
  'DELETE /subjects/*': async (call, name) => {
    const subject = await altered(call, subjectIn(name))
    return call.store.change((state) =>
      keepingIdentities(state, call.judge, deleteSubject(state, subject, flag(call, 'permanent'))),
    )
  },
  'DELETE /subjects/*/versions/*': async (call, name, version) => {
    const subject = await altered(call, subjectIn(name))
    return call.store.change((state) =>
      keepingIdentities(
        state,
        call.judge,
        deleteVersion(state, subject, versionIn(version), flag(call, 'permanent')),
      ),
    )
  },

  'POST /compatibility/subjects/*/versions': checkCompatibility,
  'POST /compatibility/subjects/*/versions/*': checkCompatibility,

  ...forAllAndEach('GET /config', async (call, subject) => {
    if (subject !== null) await demand(call.caller, 'read', subject)
    return call.store.read((state) => {
      if (subject === null || flag(call, 'defaultToGlobal') || state.configs.has(subject))
        return configOf(state, subject)
      throw new Refusal(
        'noConfig',
        `Subject '${subject}' does not have subject-level compatibility configured`,
      )
    })
  }),
  ...forAllAndEach('PUT /config', async (call, subject) => {
    if (subject !== null && !(await hasRight(call.caller, 'alter', [subject])))
      return confirmLevel(call, subject)
    await altered(call, subject)
    const config = configIn(call.body())
    if (config.alias && subject === null)
      throw new Refusal('invalidRequest', 'Only a subject can have an alias.')
    await call.store.change((state) => setConfig(state, subject, config))
    const { compatibilityLevel: compatibility, ...others } = config
    return { compatibility, ...others }
  }),
  ...forAllAndEach('DELETE /config', async (call, subject) => {
    await altered(call, subject)
    return call.store.change((state) => deleteConfig(state, subject))
  }),
  ...forAllAndEach('GET /mode', async (call, subject) => {
    if (subject !== null) await demand(call.caller, 'read', subject)
    return call.store.read((state) => {
      if (subject === null || flag(call, 'defaultToGlobal') || state.modes.has(subject))
        return { mode: modeOf(state, subject) }
      throw new Refusal('noMode', `Subject '${subject}' does not have subject-level mode configured`)
    })
  }),
  ...forAllAndEach('PUT /mode', async (call, subject) => {
    await altered(call, subject)
    const mode = modeIn(call.body())
    return { mode: await call.store.change((state) => setMode(state, subject, mode, flag(call, 'force'))) }
  }),
  ...forAllAndEach('DELETE /mode', async (call, subject) => {
    await altered(call, subject)
    return { mode: await call.store.change((state) => deleteMode(state, subject)) }
  }),

  'POST /import': async (call) => {
    await altered(call, null)
    const parcel = parcelIn(call.body())
    return call.store.change(async (state) => {
      const versions: Version[] = []
      for (const version of parcel.versions) versions.push(await withStoredText(state, call.judge, version))
      return adopt(state, { ...parcel, versions }, flag(call, 'trial'))
    })
  },
  'POST /rewrite': async (call) => {
    await altered(call, null)
    return rewrite(call.store, flag(call, 'acceptLoss'))
  },
  'DELETE /unreadable/*': async (call, offset) => {
    await altered(call, null)
    return call.store.change((state) => discard(state, idIn(offset)))
  },
}

function forAllAndEach(
  path: string,
  route: (call: Call, subject: string | null) => unknown,
): Record<string, Route> {
  return { [path]: (call) => route(call, null), [`${path}/*`]: (call, name) => route(call, subjectIn(name)) }
}

/** Some clients set the level with each registration. A writer may name the level in force. Nothing is stored, so the subject still follows the global level. */
async function confirmLevel({ caller, store, body }: Call, subject: string): Promise<object> {
  if (!(await hasRight(caller, 'write', [subject]))) throw lacksRight(caller, 'alter', subject)
  const { compatibilityLevel: asked, ...others } = configIn(body())
  const compatibility = await store.read((state) => configOf(state, subject).compatibilityLevel)
  if (asked === compatibility && Object.keys(others).length === 0) return { compatibility }
  throw lacksRight(
    caller,
    'alter',
    subject,
    `Without it, a client may only name the compatibility in force, which is ${compatibility}.`,
  )
}

/** Producers register their schema at each start. That needs no write, so it also works while the brokers are away. */
async function registerSchema(call: Call, name: string): Promise<object> {
  const { store, judge, caller } = call
  const known = await store.read((state) => {
    const subject = resolved(state, name)
    return permittedSearch(caller, state, ['write', subject], async () => {
      const given = await offerOf(call, subject)
      const { offer, version } = await lookUp(state, judge, given)
      return {
        offer,
        text: given.schema,
        version: version && hasNumbersOf(offer, version) ? version : undefined,
      }
    })
  })
  const { offer, text } = known
  let mayReuseId = false
  const version =
    known.version ??
    (await store.change((state) => {
      // A chosen id is taken from all subjects.
      if (offer.id !== undefined && modeOf(state, offer.subject) === 'IMPORT' && !caller.altersCluster)
        throw new Refusal(
          'forbidden',
          `The user ${caller.name} needs the permission Alter on the cluster to choose an id.`,
        )
      mayReuseId =
        offer.id !== undefined && offer.id <= state.highestId && state.digestOfId(offer.id) === undefined
      return register(state, judge, offer, { text, mayRead: (to) => mayReadVersion(caller, state, to) })
    }))
  if (mayReuseId) {
    const warning = `The id ${version.id} is not above the ids that this cluster has used. If a deletion or a restore removed its schemas, old records with this id now get the imported schema. Import only from the registry that assigned the id.`
    call.logger.warn({ subject: version.subject, user: caller.name }, warning)
    call.warn(warning)
  }
  // The schema is stored, so a failure of this check must not fail the call.
  const risks = known.version ? [] : await misreadings(store.state, judge, version).catch(() => [])
  if (risks.length > 0)
    call.logger.warn(
      { subject: version.subject, user: caller.name, risks },
      'a new version is compatible, but consumers that take it may get wrong values from older records',
    )
  // Older clients of Confluent refuse an answer with a field that they do not know.
  return version.metadata || version.ruleSet ? entityOf(version, version) : { id: version.id }
}

function checkCompatibility(call: Call, name: string, version?: string): Promise<object> {
  const asked = version === undefined ? undefined : versionIn(version)
  return readSubject(call, name, async (state, subject) => {
    const isFirst = asked === 'latest' && state.versionsOf(subject).length === 0
    if (typeof asked === 'number' && state.version(subject, asked) === undefined)
      throw new Refusal('noVersion', `Version ${asked} not found.`)
    const only = asked === undefined || isFirst ? undefined : versionOf(state, subject, asked)
    const offer = await printed(state, call.judge, await offerOf(call, subject))
    const metadata = offer.metadata ?? state.versionsOf(subject).at(-1)?.metadata
    const messages = await incompatibilities(state, call.judge, subject, { ...offer, metadata }, only)
    return { is_compatible: messages.length === 0, ...(flag(call, 'verbose') && { messages }) }
  })
}

/** A reference would let the caller read its schema, so the caller must have that right already. */
async function offerOf(call: Call, subject: string): Promise<Offer> {
  const body = call.body()
  const definition = definitionIn(body)
  for (const reference of definition.references ?? [])
    await demandVersion(call.caller, call.store.state, reference)
  const [id, version] = [numberIn(body, 'id'), numberIn(body, 'version')]
  return { ...definition, subject, id, version, normalize: flag(call, 'normalize') }
}

function resolved({ configs }: State, name: string): string {
  const subject = subjectIn(name)
  return configs.get(subject)?.alias || subject
}

async function altered<Subject extends string | null>({ caller }: Call, subject: Subject): Promise<Subject> {
  await demand(caller, 'alter', subject)
  return subject
}

function readSubject<Answer>(
  call: Call,
  name: string,
  look: (state: State, subject: string) => Answer | Promise<Answer>,
): Promise<Answer> {
  return call.store.read(async (state) => {
    const subject = resolved(state, name)
    await demand(call.caller, 'read', subject)
    return look(state, subject)
  })
}

function readVersion(
  call: Call,
  name: string,
  version: string,
  look: (state: State, found: Version) => unknown,
): unknown {
  const asked = versionIn(version)
  return call.store.read(async (state) => {
    const subject = resolved(state, name)
    await demandVersion(call.caller, state, { subject, version: asked === 'latest' ? -1 : asked })
    return look(state, versionOf(state, subject, asked, flag(call, 'deleted')))
  })
}

function readableId({ caller, query }: Call, state: State, id: string): Promise<Version> {
  return readableVersion(caller, state, idIn(id), query.get('subject'))
}

function usesOf(call: Call, id: string): Promise<Version[]> {
  return call.store.read(async (state) => {
    const versions = state.withId((await readableId(call, state, id)).id)
    const permitted = new Set(
      await call.caller.permitted(
        'read',
        versions.map(({ subject }) => subject),
      ),
    )
    return versions.filter(
      ({ subject, deleted }) => permitted.has(subject) && (!deleted || flag(call, 'deleted')),
    )
  })
}

function listedSubjects(call: Call, state: State): Promise<string[]> {
  const prefix = (call.query.get('subjectPrefix') ?? '').replace(/^:[.*]:/, '')
  const subjects = state.subjects.filter(
    (one) => one.startsWith(prefix) && listedVersions(call, state, one).length > 0,
  )
  return call.caller.permitted('read', subjects)
}

function listedVersions(call: Call, state: State, subject: string): Version[] {
  if (flag(call, 'deletedOnly')) return state.versionsOf(subject, true).filter(({ deleted }) => deleted)
  return state.versionsOf(subject, flag(call, 'deleted'))
}

async function formatted({ judge, query }: Call, state: State, version: Version): Promise<Definition> {
  if (query.get('format') === 'resolved' && typeOf(version) === 'AVRO' && version.references?.length)
    return definitionOf({
      ...version,
      references: [],
      schema: await judge('resolved', sourceOf(state, version)),
    })
  const isSerialized = query.get('format') === 'serialized' && typeOf(version) === 'PROTOBUF'
  const schema = isSerialized ? await judge('serialized', sourceOf(state, version)) : version.schema
  return definitionOf({ ...version, schema })
}

async function textOf(call: Call, state: State, version: Version): Promise<SchemaText> {
  return new SchemaText((await formatted(call, state, version)).schema)
}

function entityOf({ subject, version, id, deleted }: Version, definition: Definition): object {
  return { subject, version, id, ...definitionOf(definition), ...(deleted && { deleted }) }
}

function flag({ query }: Call, name: string): boolean {
  return query.get(name)?.toLowerCase() === 'true'
}

/** A negative limit is no limit. */
function page<Item>({ query }: Call, items: readonly Item[]): Item[] {
  const [offset, limit] = [Number(query.get('offset') ?? 0), Number(query.get('limit') ?? -1)]
  if (!Number.isInteger(offset) || offset < 0 || !Number.isInteger(limit))
    throw new Refusal(
      'badRequest',
      'offset and limit must be whole numbers, and offset must not be negative.',
    )
  return items.slice(offset, limit < 0 ? undefined : offset + limit)
}
