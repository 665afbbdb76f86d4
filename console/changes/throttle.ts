/**
 * Throttles moves with a rate for each broker, and puts the operator's values back once no replica moves.
 *
 * Brokers hide the value of a key that they do not know, and show only the key. So the console's note is a part of a key. Of
 * provisioning's note it sees only that it is there. While it is, the topics' lists belong to provisioning.
 *
 * Only the visitor may change these settings, and a move can outlast the session. So the throttle keeps a client of its own, logged
 * in as the visitor, for this one purpose. The login is only in memory.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'

import { alterConfigs, changesOf, describeConfigs } from '../../client/admin/configs.ts'
import { listReassignments } from '../../client/admin/reassignments.ts'
import { Cluster } from '../../client/cluster.ts'
import type { ClusterOptions } from '../../client/cluster-options.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Move } from '../../common/replica-moves.ts'
import type { Change, Note, Rates, Settings } from '../../common/throttles.ts'
import { LISTS, MAX_NOTE_LENGTH, NOTE, RATES, replaceThrottle } from '../../common/throttles.ts'
import { Refusal } from '../http/handler.ts'
import type { Context } from '../parts.ts'
import { type LayoutNode, nodeFinder } from './move-plan.ts'
import { readSettings } from './settings.ts'
import { isKafkaError, SOON } from './support.ts'

const POLL_MS = 2000
/** Another console writes its note before it starts its moves. This is the time that it has for that. */
const GRACE_MS = 10_000
const MAX_WATCH_MS = 7 * 24 * 3_600_000
const TOPICS_AT_ONCE = 200
const ALL_BROKERS = { type: 'broker', name: '' } as const
const LOCKED_OUT = [
  'SASL_AUTHENTICATION_FAILED',
  'CLUSTER_AUTHORIZATION_FAILED',
  'TOPIC_AUTHORIZATION_FAILED',
] as const

type Place = Pick<Settings, 'type' | 'name'>

/** A rate holds for each broker, so the brokers of a node share `bytesPerSecond`. */
export function ratesOf(moves: readonly Move[], nodes: readonly LayoutNode[], bytesPerSecond: number): Rates {
  const running = new Set(nodes.flatMap((node) => node.running))
  const involved = new Set(moves.flatMap(({ from, to }) => [...from, ...to])).intersection(running)
  const rates = [...Map.groupBy(involved, nodeFinder(nodes)).values()].flatMap((ids) =>
    ids.map((id) => [String(id), RATES.map(() => Math.ceil(bytesPerSecond / ids.length))] as const),
  )
  return new Map(rates)
}

/** The lowest rate that a broker has. `withShared` also counts the rate for all brokers, which provisioning or an operator sets. */
export async function readRate(
  cluster: Cluster,
  brokers: readonly number[],
  withShared = false,
): Promise<number | null> {
  const all = await Promise.all(brokers.map((id) => readSettings(cluster, 'broker', String(id), RATES)))
  const rates = all
    .flatMap((settings) => [...settings.values()])
    .filter(
      ({ value, source }) => value !== null && (source === 'broker' || (withShared && source === 'cluster')),
    )
    .map(({ value }) => Number(value))
  return rates.length === 0 ? null : Math.min(...rates)
}

export class Throttle {
  readonly #context: Pick<Context, 'clock' | 'logger'>
  /** The keys of the notes that were last seen, and from when on they may be undone. */
  #seen = { keys: '', dueMs: 0 }
  #cluster: Cluster | undefined
  #cancelPoll = (): void => {}
  #turn: Promise<unknown> = Promise.resolve()

  constructor(context: Pick<Context, 'clock' | 'logger'>) {
    this.#context = context
  }

  get isWatched(): boolean {
    return this.#cluster !== undefined && this.#seen.keys !== ''
  }

  /** Runs `work` after all earlier work. So the throttle is never removed between `set` and the start of its moves. */
  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(work)
    this.#turn = result.catch(() => {})
    return result
  }

  /** Call it in a turn. If the brokers accept only some settings, the console still removes them later. */
  async set(visitors: Cluster, moves: readonly Move[], rates: Rates): Promise<void> {
    const { key, steps } = await plan(visitors, await readNotes(visitors), moves, rates)
    for (const step of steps) await alter(visitors, step, true)
    this.stop()
    this.#seen = { keys: key, dueMs: 0 }
    this.watch(visitors.settings)
    for (const step of steps) await alter(visitors, step)
  }

  /** Call it in a turn. If it fails, the watch tries again. */
  async removeIfIdle(visitors: Cluster): Promise<void> {
    const cluster = this.#cluster ?? visitors
    await undoIfIdle(cluster, await readNotes(cluster))
  }

  /** Undoes the throttle of any console once no replica moves, and ends when no note is left. An earlier watch goes on instead. */
  watch(options: ClusterOptions): void {
    if (this.#cluster !== undefined) return
    const { clock, logger } = this.#context
    const cluster = (this.#cluster = new Cluster(options))
    const untilMs = clock.monotonicMs() + MAX_WATCH_MS
    const poll = (): void => void (this.#cancelPoll = clock.after(POLL_MS, () => void this.inTurn(look)))
    const look = async (): Promise<void> => {
      const err = await this.#look(cluster).catch((error: unknown) => error)
      if (this.#cluster !== cluster) return
      if (!this.isWatched) return this.stop()
      if (!isKafkaError(err, ...LOCKED_OUT) && clock.monotonicMs() < untilMs) return poll()
      logger.warn(
        { err },
        'the console no longer watches the throttle of a move; remove it on the page Replica moves',
      )
      this.stop()
    }
    poll()
  }

  stop(): void {
    this.#cancelPoll()
    this.#cluster?.close()
    this.#cluster = undefined
  }

  async #look(cluster: Cluster): Promise<void> {
    const found = await readNotes(cluster)
    const [keys, nowMs] = [[...found.notes.keys()].join(), this.#context.clock.monotonicMs()]
    if (keys !== this.#seen.keys) this.#seen = { keys, dueMs: nowMs + GRACE_MS }
    if (nowMs >= this.#seen.dueMs) await undoIfIdle(cluster, found)
  }
}

/** Undoes the throttle of any console. Without one, removes those of other tools, except a rate for all brokers and the list `*`. */
export async function removeThrottle(cluster: Cluster): Promise<void> {
  if (await undo(cluster, await readNotes(cluster))) return
  const { brokers, topics } = await cluster.metadata(null, SOON)
  const present = await read(cluster, [
    ...brokers.map(({ nodeId }): Place => ({ type: 'broker', name: String(nodeId) })),
    ...topics.map(({ name }): Place => ({ type: 'topic', name: name! })),
  ])
  const changes = present.map(({ values, ...place }) => {
    const keys = [...RATES, ...LISTS].filter((key) => values.has(key) && values.get(key) !== '*')
    return changeOf(place, keys, null)
  })
  await alter(cluster, changes.flat())
}

interface Found {
  /** The notes of consoles, by key. There are several if a console has ended in the midst of a change. */
  readonly notes: ReadonlyMap<string, Note>
  /** A command of provisioning has set a throttle. It runs, or was interrupted. */
  readonly hasCommand: boolean
}

export async function readNotes(cluster: Cluster): Promise<Found> {
  const { values } = (await read(cluster, [ALL_BROKERS]))[0]!
  const notes = new Map<string, Note>()
  for (const key of values.keys().filter((one) => one.startsWith(`${NOTE}.`))) {
    const bytes = Buffer.from(key.slice(NOTE.length + 1), 'base64url')
    try {
      notes.set(key, JSON.parse(inflateRawSync(bytes).toString()) as Note)
    } catch {
      // Somebody else has chosen this key.
    }
  }
  return { notes, hasCommand: values.has(NOTE) }
}

/** Returns the key of the next note, or ''. A note is there before its values, and until they are gone. */
async function plan(
  cluster: Cluster,
  found: Found,
  moves: readonly Move[],
  rates: Rates,
): Promise<{ key: string; steps: [note: Change[], values: Change[], formerNotes: Change[]] }> {
  const notes = [...found.notes.values()]
  const topics = new Set([...notes.flatMap((one) => one.topics ?? []), ...moves.map(({ topic }) => topic)])
  // A broker that is down keeps its rate, and stays in the note.
  const brokers = (await cluster.metadata([], SOON)).brokers
    .map(({ nodeId }) => String(nodeId))
    .filter((id) => rates.has(id) || notes.some((one) => `${RATES[0]} ${id}` in one.rates))
  const present = await read(cluster, [
    ...[...(found.hasCommand ? [] : topics)].map((name): Place => ({ type: 'topic', name })),
    ...brokers.map((name): Place => ({ type: 'broker', name })),
  ])
  const { changes, note } = replaceThrottle(present, notes, moves, rates)
  const isEmpty = Object.keys(note.rates).length + note.topics.length === 0
  const key = isEmpty ? '' : `${NOTE}.${deflateRawSync(JSON.stringify(note)).toString('base64url')}`
  if (key.length > MAX_NOTE_LENGTH)
    throw new Refusal('invalid', 'These moves have too many topics for a throttle. Move some topics first.')
  const added = isEmpty || found.notes.has(key) ? [] : [key]
  const former = [...found.notes.keys()].filter((one) => one !== key)
  return { key, steps: [changeOf(ALL_BROKERS, added, ''), changes, changeOf(ALL_BROKERS, former, null)] }
}

function changeOf(place: Place, keys: readonly string[], value: string | null): Change[] {
  return keys.length === 0 ? [] : [{ ...place, values: new Map(keys.map((key) => [key, value])) }]
}

/** Returns whether that has changed a rate or a list. */
async function undo(cluster: Cluster, found: Found): Promise<boolean> {
  const { steps } = await plan(cluster, found, [], new Map())
  for (const step of steps) await alter(cluster, step)
  return steps[1].length > 0
}

async function undoIfIdle(cluster: Cluster, found: Found): Promise<void> {
  if (found.notes.size > 0 && (await listReassignments(cluster, SOON)).length === 0)
    await undo(cluster, found)
}

/** A hidden value is ''. */
async function read(cluster: Cluster, places: readonly Place[]): Promise<Settings[]> {
  return (await inParts(places, (some) => describeConfigs(cluster, some))).map(({ entries }, at) => {
    const { type, name } = places[at]!
    const source = `DYNAMIC_${name === '' ? 'DEFAULT_' : ''}${type.toUpperCase()}_CONFIG`
    const own = entries.filter((entry) => entry.source === source)
    return { type, name, values: new Map(own.map((entry) => [entry.name, entry.value ?? ''])) }
  })
}

/** Waits a while until the brokers show the changes. Otherwise the next note could take a value of ours for the operator's. */
async function alter(cluster: Cluster, changes: readonly Change[], validateOnly = false): Promise<void> {
  const resources = changes.map((one) => ({ ...one, changes: changesOf(one.values) }))
  await inParts(resources, (some) => alterConfigs(cluster, some, { validateOnly }))
  const check = async (): Promise<void> => {
    for (const [at, { values }] of (await read(cluster, changes)).entries())
      for (const [key, value] of changes[at]!.values)
        if ((values.get(key) ?? null) !== value) throw new KafkaError('REQUEST_TIMED_OUT')
  }
  if (!validateOnly) await cluster.retry('DescribeConfigs', check, { timeoutMs: POLL_MS }).catch(() => {})
}

/** Throws the first error, unless it is about a topic that was deleted. */
async function inParts<One, Result extends { readonly error: KafkaError | undefined }>(
  all: readonly One[],
  ask: (some: One[]) => Promise<Result[]>,
): Promise<Result[]> {
  const results: Result[] = []
  for (let at = 0; at < all.length; at += TOPICS_AT_ONCE)
    results.push(...(await ask(all.slice(at, at + TOPICS_AT_ONCE))))
  for (const { error } of results) if (error && error.error !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
  return results
}
