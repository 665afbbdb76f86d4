/**
 * What the processes tell each other in a rebalance, as JSON in the classic group protocol. The protocol's name is not Java's, so the
 * coordinator never puts a Java process and one of ours into the same group.
 */
import { Buffer } from 'node:buffer'

import type { Assignor, Share, Subscriber } from '../../client/api.ts'
import { sourcesOf, topicName, type Topology } from '../topology/plan.ts'
import { assignTasks, type Copy, type Duties } from './assignment.ts'
import type { Settings } from './settings.ts'

/** The tasks of two processes mean the same if their layouts are equal. */
type Layout = readonly {
  readonly id: number
  readonly topics: readonly string[]
  readonly stores: readonly string[]
}[]

const WAITING = 'of records that wait for watermarks'

export interface Presence {
  readonly processId: string
  readonly host: string
  /** Where the process answers queries. */
  readonly address: string | undefined
  readonly copies: Readonly<Record<string, Copy>>
}

export interface Peer extends Pick<Presence, 'processId' | 'address'>, Duties {}

/** All processes with the group's layout get the same outcome. Another process gets the reason why it has to leave. */
export type Outcome = { readonly peers: readonly Peer[] } | { readonly refusal: string }

export function assignorOf(
  topology: Topology,
  settings: Pick<Settings, 'applicationId' | 'standbys' | 'acceptableLag'> &
    Partial<Pick<Settings, 'maxIdleMs'>>,
  presence: () => Presence,
  onOutcome: (outcome: Outcome) => void,
): Assignor {
  const layout: Layout = topology.subtopologies.map((plan) => ({
    id: plan.id,
    topics: sourcesOf(plan)
      .map((topic) => topicName(settings.applicationId, topic))
      .sort(),
    stores: [
      ...plan.stores.filter(({ isImplicit }) => !isImplicit).map(({ name, shape }) => `${name} (${shape})`),
      // A process without watermarks would repeat records that are done, and would hold back the others.
      ...(settings.maxIdleMs !== -1 &&
      [...plan.order.sources.values()].some(({ feeders }) => feeders.length > 0)
        ? [WAITING]
        : []),
    ].sort(),
  }))
  let joins = 0
  return {
    name: 'brokerkit-streams',
    isCooperative: true,
    // The coordinator starts no rebalance for a member whose data are the same as before.
    userData: () => bytesOf({ ...presence(), layout, join: (joins += 1) }),
    assign: (members, counts) => sharesOf(members, counts, settings),
    onShare: ({ userData }) =>
      onOutcome(userData?.length ? (JSON.parse(userData.toString()) as Outcome) : { peers: [] }),
  }
}

function sharesOf(
  subscribers: readonly Subscriber[],
  counts: ReadonlyMap<string, number>,
  rules: Parameters<typeof assignTasks>[2],
): Map<string, Share> {
  const all = subscribers.map((one) => ({
    ...one,
    ...(JSON.parse(String(one.userData)) as Presence & { layout: Layout }),
  }))
  // The processes that work already stay.
  const { layout } = all.find(({ owned }) => owned.length > 0) ?? all[0]!
  const members = all.filter((one) => JSON.stringify(one.layout) === JSON.stringify(layout))
  const planOf = new Map(layout.flatMap(({ id, topics }) => topics.map((topic) => [topic, id])))
  const taskOf = ({ topic, partition }: Share['partitions'][number]): string =>
    `${planOf.get(topic)}_${partition}`
  const partitionsOf = (topics: readonly string[]): Share['partitions'] =>
    topics.flatMap((topic) =>
      Array.from({ length: counts.get(topic) ?? 0 }, (_, partition) => ({ topic, partition })),
    )
  const duties = assignTasks(
    layout.map(({ topics, stores }) => ({
      tasks: [...new Set(partitionsOf(topics).map(taskOf))],
      hasState: stores.length > 0,
    })),
    members.map(({ host, copies, owned }) => ({ host, copies, owned: owned.map(taskOf) })),
    rules,
  )
  const byTask = Map.groupBy(partitionsOf([...planOf.keys()]), taskOf)
  const userData = bytesOf({
    peers: members.map(({ processId, address }, index) => ({ processId, address, ...duties[index] })),
  })
  return new Map(
    all.map((one) => {
      const partitions = duties[members.indexOf(one)]?.active.flatMap((task) => byTask.get(task)!)
      return [
        one.memberId,
        partitions
          ? { partitions, userData }
          : { partitions: [], userData: bytesOf({ refusal: difference(one.layout, layout) }) },
      ]
    }),
  )
}

function difference(own: Layout, others: Layout): string {
  const partsOf = (layout: Layout): string[] =>
    layout.flatMap(({ id, topics, stores }) =>
      [...topics.map((topic) => `topic ${topic}`), ...stores.map((store) => `store ${store}`)].map(
        (part) => `${part} in sub-topology ${id}`,
      ),
    )
  const only = (subject: string, a: Layout, b: Layout): string => {
    const parts = partsOf(a).filter((part) => !part.includes(WAITING) && !partsOf(b).includes(part))
    return parts.length === 0 ? '' : ` Only ${subject} ${parts.join(', ')}.`
  }
  const parts = only('this process has', own, others) + only('they have', others, own)
  return parts === ''
    ? 'Other processes run this application with the same topics and stores, but order its records differently. They have another release of brokerkit, other steps, or only one side has max.task.idle.ms=-1. Let them reach a lag of 0, stop them all, and start this process again. The state stays.'
    : `Other processes run this application with another topology.${parts} Stop them first, or choose another application.id.`
}

function bytesOf(content: object): Buffer {
  return Buffer.from(JSON.stringify(content))
}
