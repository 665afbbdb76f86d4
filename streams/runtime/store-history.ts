/**
 * Notices a redeploy that would leave a store wrong. The offset of each input has a mark that lists the stores behind it:
 *
 *   a hash of the changelog's name and id (5 characters) | the fingerprint of the store's steps, or MISSED (4 characters)
 *
 * A topology without a listed store keeps its entry, and makes it MISSED with the first record. After an accepted change, the
 * entry also has the former fingerprint, for a rollback. Such entries have their own mark.
 * The value of each mark is the offset, because Java carries marks on to later offsets.
 */
import type { GroupOffset, PartitionOffset } from '../../client/api.ts'
import { StreamsError } from '../errors.ts'
import {
  BEGAN_AT,
  decodeMetadata,
  NO_LASTING_STATE,
  type OffsetMetadata,
  STEPS,
} from '../tasks/offset-metadata.ts'
import { hashOf, tokenOf } from '../topology/lineage.ts'
import { changelogName, type StorePlan, topicName, type TopicPlan, type Topology } from '../topology/plan.ts'
import type { Settings } from './settings.ts'

const CHANGED = '@changed:'
/** In place of a fingerprint. DETACHED: the topic no longer feeds the store. */
const [MISSED, DETACHED] = ['....', '////']
const ID_CHARS = 5
const MAX_ABSENT_STORES = 16

interface Store {
  readonly plan: StorePlan
  readonly changelog: string
  readonly topics: readonly string[]
  readonly wholeTopics: readonly string[]
  readonly fingerprint: string
}

export type HistoryMarks = (offset: number, hasProcessed: boolean) => OffsetMetadata['marks']

export class StoreHistory {
  readonly #stores: readonly Store[]
  readonly #settings: Settings
  readonly #topicIds: ReadonlyMap<string, string>
  readonly #keepsState: () => boolean

  constructor(
    { subtopologies }: Topology,
    settings: Settings,
    topicIds: ReadonlyMap<string, string>,
    keepsState: () => boolean,
  ) {
    const nameOf = (topic: TopicPlan) => topicName(settings.applicationId, topic)
    this.#settings = settings
    this.#topicIds = topicIds
    this.#keepsState = keepsState
    this.#stores = subtopologies
      .flatMap(({ lineages }) => [...lineages])
      .map(([plan, { topics, wholeTopics, fingerprint }]) => ({
        plan,
        changelog: changelogName(settings.applicationId, plan),
        topics: topics.map(nameOf),
        wholeTopics: wholeTopics.map(nameOf),
        fingerprint: fingerprint.slice(0, MISSED.length),
      }))
  }

  /**
   * Call it before the `missing` changelogs are created. `offsets` are those of the topology's inputs. `leftBehind` is a further problem,
   * which the token accepts too.
   */
  check(
    offsets: readonly GroupOffset[],
    missing: readonly string[],
    resetAdvice: string,
    leftBehind?: string,
  ): void {
    const used = offsets.filter(({ metadata }) => (decodeMetadata(metadata)?.timeMs ?? -1) >= 0)
    const problems = this.#stores.flatMap(
      (store) =>
        (missing.includes(store.changelog) ? lackOf(store, used) : this.#changeOf(store, used)) ?? [],
    )
    if (leftBehind !== undefined) problems.unshift(leftBehind)
    if (problems.length === 0) return
    // The token belongs to this topology, so a forgotten setting does not accept the next one.
    const steps = tokenOf(this.#stores.map(({ plan, fingerprint }) => plan.name + fingerprint).sort())
    // Only the first process of a deploy finds topics missing. The others need just the first part.
    const token =
      leftBehind === undefined ? steps : steps + tokenOf([...this.#topicIds.keys(), ...missing].sort())
    if (!this.#settings.acceptedChange?.startsWith(token))
      throw new StreamsError(
        `The topology has changed. ${problems.join(' ')} Undo the change, or set accept.topology.change=${token} to continue with the state as it is. ${resetAdvice}`,
      )
    this.#settings.warn(
      `${problems.join(' ')} The application continues because of accept.topology.change. Remove that setting once all processes run this topology.`,
    )
  }

  /** The marks of an input that starts at this offset. */
  marksFrom(start: PartitionOffset): HistoryMarks {
    const fed = this.#stores.filter(({ topics }) => topics.includes(start.topic))
    const entries = entriesOf(start)
    let [own, changed] = ['', '']
    for (const store of this.#stores) {
      const [id, steps] = [this.#idOf(store), stepsOf(store, start.topic)]
      const former = entries.get(id)?.find((one) => one !== steps && one !== MISSED)
      if (former !== undefined) changed += id + steps + former
      else if (steps !== DETACHED) own += id + steps
      entries.delete(id)
    }
    const absent = [...entries].filter(([, [steps]]) => steps !== DETACHED).slice(0, MAX_ABSENT_STORES)
    const isTransient = this.#stores.length > 0 && fed.every(({ plan }) => plan.timeOf !== undefined)
    const marks = decodeMetadata(start.metadata ?? '')?.marks
    const isNew = start.metadata === undefined || (marks === undefined && !this.#keepsState())
    const beganAt = isNew ? start.offset : new Map(marks).get(BEGAN_AT)
    return (offset, hasProcessed) => {
      const listed = own + absent.map(([id, [steps]]) => id + (hasProcessed ? MISSED : steps)).join('')
      return [
        [STEPS + listed, offset],
        [CHANGED + changed, changed === '' ? -1 : offset],
        [BEGAN_AT, beganAt || -1],
        [NO_LASTING_STATE, isTransient ? offset : -1],
      ]
    }
  }

  /** The topic's offsets are committed without these marks. */
  reportNoRoom(topic: string): void {
    this.#settings.warnUntilAccepted(
      `Topic ${topic} feeds too many stores to list them in the metadata of its offsets. So the next deploy cannot notice changed steps, or a store that returns. Such a change would mix old and new results.`,
    )
  }

  #changeOf(store: Store, offsets: readonly GroupOffset[]): string | undefined {
    const id = this.#idOf(store)
    const entries = offsets.map((offset) => ({ topic: offset.topic, steps: entriesOf(offset).get(id) ?? [] }))
    const missed = entries.find(({ steps }) => steps[0] === MISSED)
    if (missed !== undefined)
      return `Store ${store.plan.name} has missed records of topic ${missed.topic}, because a topology without this store has read them.`
    if (entries.every(({ topic, steps }) => steps.length === 0 || steps[0] === stepsOf(store, topic)))
      return undefined
    const harm =
      store.wholeTopics.length === 0
        ? ''
        : ' It is computed from a table, so it can differ from that table until a reset.'
    if (
      !entries.some(({ topic, steps }) => store.topics.includes(topic) && steps.includes(store.fingerprint))
    )
      return `Store ${store.plan.name} was filled by different steps from those that precede it now, so it would mix old and new results.${harm}`
    this.#settings.warn(
      `Store ${store.plan.name} was also filled by another version of the topology, as in a rollback. It continues with the results of both.${harm}`,
    )
    return undefined
  }

  #idOf({ changelog }: Store): string {
    return hashOf([changelog, this.#topicIds.get(changelog)]).slice(0, ID_CHARS)
  }
}

function lackOf({ plan, wholeTopics }: Store, offsets: readonly GroupOffset[]): string | undefined {
  const read = offsets.find(({ topic }) => wholeTopics.includes(topic))
  return (
    read &&
    `Store ${plan.name} is new, and would lack the rows that the application has already read from topic ${read.topic}, so its results would be wrong.`
  )
}

function stepsOf({ topics, fingerprint }: Store, topic: string): string {
  return topics.includes(topic) ? fingerprint : DETACHED
}

/** The fingerprints of each store, the latest first. */
function entriesOf({ offset, metadata = '' }: PartitionOffset | GroupOffset): Map<string, string[]> {
  const names = decodeMetadata(metadata)?.marks.flatMap(([name, value]) => (value === offset ? name : []))
  const listIn = (mark: string) => names?.find((name) => name.startsWith(mark))?.slice(mark.length)
  const entries = [listIn(STEPS)?.match(/.{9}/g), listIn(CHANGED)?.match(/.{13}/g)].flatMap(
    (all) => all ?? [],
  )
  return new Map(entries.map((entry) => [entry.slice(0, ID_CHARS), entry.slice(ID_CHARS).match(/.{4}/g)!]))
}
