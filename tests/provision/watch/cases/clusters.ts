/** Builds clusters with one fault, for the cases of diagnosis.test.ts. */
import { encodePartitionState, encodeTopic } from '../../../../broker/metadata/keys.ts'
import { encodeConfigs } from '../../../../broker/metadata/json-values.ts'
import type { ClusterFacts, HostFacts, SecurityFacts } from '../../../../provision/watch/facts.ts'
import type { Finding } from '../../../../diagnosis/finding.ts'
import type { ProblemKind } from '../../../../diagnosis/known-problems.ts'
import { BROKER_UNIT, type Unit } from '../../../../provision/commands/host-layout.ts'
import { NOW_MS, facts, host, node, unit, viewOf, viewWithout } from '../../../support/cluster-facts.ts'

/** The cluster has one finding of that kind, with these fields. */
export type Case = readonly [ProblemKind, ClusterFacts, Partial<Finding>]

export const disk = host().vitals.logs
export const SYSTEM = { disk, hasLogrotate: true, rebootReason: undefined }

/** Returns a cluster in which this is the last log line of node 2's service. */
export function said(unit: Unit, text: string, minutesAgo = 5): ClusterFacts {
  return facts(host({ lastWords: [{ unit, timeMs: NOW_MS - minutesAgo * 60_000, text }] }))
}

/** Returns a cluster in which node 2's service has ended, with this as its last log line. */
export function ended(name: Unit, text: string): ClusterFacts {
  const [startedMs, endedMs] = [NOW_MS - 60_000, NOW_MS - 58_000]
  const state = unit({ active: 'failed', sub: 'failed', result: 'exit-code', startedMs, endedMs })
  return facts(host({ lastWords: [{ unit: name, timeMs: endedMs, text }] }, { [name]: state }))
}

/** Returns a secure cluster in which node 2 has these facts. */
export function secure(
  second: Partial<SecurityFacts>,
  fields: Partial<HostFacts> = {},
  view = viewOf(),
): ClusterFacts {
  const security = { ...host().security, mode: 'required' } as const
  const hosts = [
    host({ security }),
    host({ ...fields, security: { ...security, ...second } }),
    host({ security }),
  ]
  return facts(undefined, { view, nodes: hosts.map((one, index) => node(index + 1, one)) })
}

/** Returns a secure cluster in which broker 2 has logged this. */
export function logged(line: object, minutesAgo = 1): ClusterFacts {
  const timeMs = NOW_MS - minutesAgo * 60_000
  return secure({
    words: [{ unit: BROKER_UNIT, timeMs, text: JSON.stringify({ ...line, time: new Date(timeMs) }) }],
  })
}

export const OVER_RECORDS = {
  unit: BROKER_UNIT,
  point: '/home/kafka/logs',
  isMounted: true,
  onVolume: 'none',
  below: 'some',
} as const

/** Returns a cluster in which node 2 has these further facts. */
export function also({ nodes, ...others }: ClusterFacts, fields: Partial<HostFacts>): ClusterFacts {
  return { ...others, nodes: nodes.with(1, node(2, { ...nodes[1]!.host!, ...fields })) }
}

export const withoutNode2 = { view: viewWithout(2) }

export function withSymptoms(errors: readonly string[], liveBytes = 0, ratio = 0.5, more = {}): ClusterFacts {
  const state = [{ kind: 'groups', entries: 9, bytes: 0, ratio }] as const
  const throttle = {
    key: 'producer_byte_rate',
    limit: 1024,
    entity: [['user', 'shop']],
    pauseMs: 10,
    pausesCanary: false,
  } as const
  const refusals = errors.map((error) => ({
    error,
    address: '10.0.4.7',
    sinceMs: 0,
    mayBeOver: false,
    throttle,
  }))
  const kept = { partitions: 0, connections: 0 }
  return facts(
    host({
      symptoms: [
        {
          broker: 2,
          uptimeMs: 0,
          refusals,
          heap: { liveBytes, limitBytes: 100 },
          kept,
          state,
          errors: [],
          ...more,
        },
      ],
    }),
  )
}

export function withTopic(name: string, replicas: number[]): ClusterFacts {
  const entries = {
    [`/brokers/topics/${name}`]: encodeTopic({ id: 'axG99n83Suy3ANMlsalfZA', assignment: [replicas] }),
    [`/brokers/topics/${name}/partitions/0/state`]: encodePartitionState(
      { leader: 1, leaderEpoch: 0, isr: replicas },
      1,
    ),
    [`/config/topics/${name}`]: encodeConfigs(new Map([['cleanup.policy', 'delete']])),
  }
  return { ...facts(), view: viewOf({ entries }) }
}
