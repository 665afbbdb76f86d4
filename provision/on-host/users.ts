/**
 * Changes rights, passwords, topics and queues through Kafka's APIs. Every change is safe to repeat.
 *
 * Rights and passwords go to one broker after another. The first one makes the change. Each other one answers only once it
 * knows the change, so a client may connect to any broker afterwards.
 */
import { creationOf, filterOf, type Acl } from '../../common/protocol/acl-codes.ts'
import { AlterUserScramCredentials } from '../../common/protocol/apis/alter-user-scram-credentials.ts'
import { CreateAcls } from '../../common/protocol/apis/create-acls.ts'
import { CreatePartitions } from '../../common/protocol/apis/create-partitions.ts'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { DeleteAcls } from '../../common/protocol/apis/delete-acls.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { SCRAM_MECHANISMS } from '../../common/security/scram.ts'
import { requestOfAny } from './broker-request.ts'
import type { Route } from './broker-route.ts'
import type { QueueRequest } from './queues.ts'

/** A password as SCRAM sends it to brokers. `mechanism` is Kafka's code, and the bytes are base64. */
export interface SaltedPassword {
  readonly mechanism: number
  readonly iterations: number
  readonly salt: string
  readonly salted: string
}

type Settings = Readonly<Record<string, string>>

type UserRequest =
  | { readonly to: 'change rights'; readonly grant: readonly Acl[]; readonly revoke: readonly Acl[] }
  | { readonly to: 'set password'; readonly user: string; readonly passwords: readonly SaltedPassword[] }
  | { readonly to: 'remove password'; readonly user: string }

/** In a new topic, -1 stands for the brokers' default. With `queue`, the change is made only if the cluster can have that queue. */
type TopicRequest = { readonly topic: string; readonly queue?: string } & (
  | {
      readonly to: 'create topic'
      readonly partitions: number
      readonly replicas: number
      readonly settings: Settings
    }
  | { readonly to: 'grow topic'; readonly partitions: number }
  | { readonly to: 'change topic'; readonly settings: Settings }
)

export type AdminRequest = UserRequest | TopicRequest | QueueRequest

interface Result {
  readonly errorCode: number
  readonly errorMessage: string | null
}

const TIMEOUT_MS = 15_000
const TOPIC_RESOURCE = 2
const SET = 0
/** The change is made, by this request or an earlier one. */
const DONE: ReadonlySet<string> = new Set(['NONE', 'TOPIC_ALREADY_EXISTS', 'RESOURCE_NOT_FOUND'])

/**
 * Returns why some brokers have not confirmed the change. They get it from the quorum when they work again. Throws if no broker
 * has made the change.
 */
export async function carryOutRequest(route: Route, request: AdminRequest): Promise<string[]> {
  if ('queue' in request) await (await import('./queues.ts')).demandQueue(route, request.queue)
  if (request.to === 'set up queue') {
    await (await import('./queues.ts')).setUpQueue(route, request)
    return []
  }
  if ('topic' in request) {
    check(await changeTopic(route, request), `${request.to} ${request.topic}`)
    return []
  }
  const failures: string[] = []
  for (const address of route.bootstrap) {
    try {
      check(await changeUser({ ...route, bootstrap: [address] }, request), `${request.to} at ${address}`)
    } catch (error) {
      failures.push((error as Error).message)
    }
  }
  if (failures.length < route.bootstrap.length) return failures
  throw new Error(`no broker has made the change (${failures.join('; ')}). See: npm run provision -- status`)
}

function check(results: readonly Result[], what: string): void {
  const failed = results.find(({ errorCode }) => !DONE.has(errorName(errorCode)))
  if (failed !== undefined)
    throw new Error(`cannot ${what}: ${errorName(failed.errorCode)}: ${failed.errorMessage}`)
}

async function changeUser(route: Route, request: UserRequest): Promise<Result[]> {
  if (request.to === 'change rights') return changeRights(route, request.grant, request.revoke)
  const name = request.user
  // One request may name a user only once.
  const alterations =
    request.to === 'remove password'
      ? Object.values(SCRAM_MECHANISMS).map(({ code }) => ({
          deletions: [{ name, mechanism: code }],
          upsertions: [],
        }))
      : request.passwords.map(({ salt, salted, ...rest }) => {
          const bytes = { salt: Buffer.from(salt, 'base64'), saltedPassword: Buffer.from(salted, 'base64') }
          return { deletions: [], upsertions: [{ name, ...rest, ...bytes }] }
        })
  const results: Result[] = []
  for (const alteration of alterations)
    results.push(...(await requestOfAny(route, AlterUserScramCredentials, alteration, TIMEOUT_MS)).results)
  return results
}

/** Grants first, so that a client goes on working while one rule replaces another. */
async function changeRights(route: Route, grant: readonly Acl[], revoke: readonly Acl[]): Promise<Result[]> {
  if (grant.length > 0) {
    const creations = grant.map(creationOf)
    check((await requestOfAny(route, CreateAcls, { creations }, TIMEOUT_MS)).results, 'grant permissions')
  }
  if (revoke.length === 0) return []
  const { filterResults } = await requestOfAny(
    route,
    DeleteAcls,
    { filters: revoke.map(filterOf) },
    TIMEOUT_MS,
  )
  return filterResults.flatMap((result) => [result, ...result.matchingAcls])
}

async function changeTopic(route: Route, request: TopicRequest): Promise<readonly Result[]> {
  const name = request.topic
  const common = { timeoutMs: TIMEOUT_MS, validateOnly: false }
  if (request.to === 'grow topic') {
    const topics = [{ name, count: request.partitions, assignments: null }]
    return (await requestOfAny(route, CreatePartitions, { topics, ...common }, TIMEOUT_MS)).results
  }
  const configs = Object.entries(request.settings).map(([key, value]) => ({
    name: key,
    value,
    configOperation: SET,
  }))
  if (request.to === 'change topic') {
    const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: name, configs }]
    return (await requestOfAny(route, IncrementalAlterConfigs, { resources, ...common }, TIMEOUT_MS))
      .responses
  }
  const { partitions: numPartitions, replicas: replicationFactor } = request
  const topics = [{ name, numPartitions, replicationFactor, assignments: [], configs }]
  return (await requestOfAny(route, CreateTopics, { topics, ...common }, TIMEOUT_MS)).topics
}
