/** The requests with which provisioning changes settings, replicas and leaders. broker-admin.ts is their command line. */
import type { ErrorName, KafkaError } from '../../common/protocol/errors.ts'
import type { Asked, Brokers } from '../../client/admin/any-broker.ts'
import { alterConfigs, changesOf } from '../../client/admin/configs.ts'
import { electLeaders } from '../../client/admin/elections.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { alterReassignments } from '../../client/admin/reassignments.ts'
import { warnByDefault } from '../../client/option-check.ts'
import { requestOfAny } from './broker-request.ts'
import type { Route } from './broker-route.ts'

/** Settings by key; null removes a setting. */
export type Settings = Readonly<Record<string, string | null>>

export interface SettingsToAlter {
  /** Settings of all brokers, changed while they run. */
  readonly brokers: Settings
  readonly topics: Readonly<Record<string, Settings>>
}

export const TIMEOUT_MS = 10_000
export const ALL_BROKERS = ''

/**
 * Makes the client's admin calls ask the first broker of `route` that answers, whichever broker they name, and only once.
 * A broker has `timeoutMs` for its work, and `waitMs` for its answer.
 */
export function only(route: Route, timeoutMs = TIMEOUT_MS, waitMs = timeoutMs): Brokers {
  const asked: Asked = { request: (api, body) => requestOfAny(route, api, body, waitMs) }
  return {
    settings: { requestTimeoutMs: timeoutMs, onWarning: warnByDefault },
    retry: (_, attempt) => attempt(),
    requestAny: asked.request,
    connection: () => asked,
    broker: async () => asked,
    controller: async () => asked,
  }
}

/** Throws the first error that is not `harmless`, with the name of what has failed. */
export function check<Result extends { readonly error?: KafkaError | undefined }>(
  results: readonly Result[],
  nameOf: (result: Result) => string,
  ...harmless: ErrorName[]
): void {
  const failed = results.find(({ error }) => error && !harmless.includes(error.error))
  if (failed) throw new Error(`${nameOf(failed)}: ${failed.error!.message}`)
}

/** A preferred leader that cannot lead yet is no failure, because the caller waits for it and asks again. */
export async function electPreferred(
  route: Route,
  partitions: Readonly<Record<string, number[]>>,
): Promise<void> {
  const all = Object.entries(partitions).flatMap(([topic, own]) =>
    own.map((partition) => ({ topic, partition })),
  )
  // The broker may wait for followers until the request's timeout, and answers only then.
  const results = await electLeaders(only(route, TIMEOUT_MS, 1.5 * TIMEOUT_MS), 'preferred', all)
  check(
    results,
    partitionName,
    'ELECTION_NOT_NEEDED',
    'PREFERRED_LEADER_NOT_AVAILABLE',
    'UNKNOWN_TOPIC_OR_PARTITION',
  )
}

/** `value`: null removes the setting. */
export async function alter(route: Route, name: string, key: string, value: string | null): Promise<void> {
  const changes = changesOf([[key, value]])
  check(await alterConfigs(only(route), [{ type: 'broker', name, changes }]), () => key)
}

/** Sends all changes in one request. Ignores topics that no longer exist. */
export async function alterMany(route: Route, { brokers, topics }: SettingsToAlter): Promise<void> {
  const resources = Object.entries({ [ALL_BROKERS]: brokers, ...topics }).flatMap(([name, own]) => {
    const changes = changesOf(Object.entries(own))
    return changes.length === 0
      ? []
      : ({ type: name === ALL_BROKERS ? 'broker' : 'topic', name, changes } as const)
  })
  const results = await alterConfigs(only(route), resources)
  check(results, ({ name }) => `settings of ${name || 'all brokers'}`, 'UNKNOWN_TOPIC_OR_PARTITION')
}

/** Broker ids by topic and partition, the preferred leader first. */
export type Replicas = Readonly<Record<string, Readonly<Record<string, readonly number[]>>>>

export async function reassign(route: Route, wanted: Replicas): Promise<void> {
  const targets = Object.entries(wanted).flatMap(([topic, partitions]) =>
    Object.entries(partitions).map(([index, replicas]) => ({ topic, partition: Number(index), replicas })),
  )
  check(await alterReassignments(only(route), targets), partitionName, 'UNKNOWN_TOPIC_OR_PARTITION')
}
