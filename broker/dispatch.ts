/**
 * Turns the bytes of one request into the bytes of its response.
 *
 * The broker closes the connection if a request cannot be decoded, or if its API or version is not served.
 * ApiVersions is the exception, because clients use it to find a common version (KIP-511). If a client asks in a
 * version that is too new, the response is in version 0 and lists only the versions of ApiVersions itself.
 *
 * The connection's session must admit a request before its body is decoded.
 */
import { ApiVersions } from '../common/protocol/apis/api-versions.ts'
import type { ConnectionInfo } from '../common/protocol/connection-info.ts'
import { KafkaError } from '../common/protocol/errors.ts'
import { finishFrameParts, startFrame } from '../common/protocol/frame.ts'
import {
  decodeClientId,
  decodeRequestPrefix,
  encodeResponseHeader,
  type RequestHeader,
} from '../common/protocol/headers.ts'
import { ByteReader, MalformedFrameError } from '../common/protocol/reader.ts'
import { type AnyApi, type ResponseOf } from '../common/protocol/schema.ts'
import { inPortions, LongMessageError, ownTurn } from '../common/protocol/steps.ts'
import { includesVersion } from '../common/protocol/versions.ts'
import type { ByteWriter, Part } from '../common/protocol/writer.ts'
import { unsupportedVersion } from './handlers/api-versions.ts'
import type { BrokerParts, RequestContext } from './handlers/context.ts'
import { OWN_ROUTES, type Route, ROUTES } from './handlers/registry.ts'
import { auditChanges } from './handlers/support/audit-summaries.ts'
import type { Client } from './handlers/support/clients.ts'
import { RequestBudget, TooCostlyError } from './handlers/support/request-budget.ts'
import { throttled } from './handlers/support/throttling.ts'
import type { Metrics, RequestOutcome } from '../common/runtime/metrics.ts'
import { RepeatedLines } from '../common/runtime/repeated-lines.ts'
import type { Login } from './security/sasl/login.ts'
import type { Session } from './security/sessions.ts'
import { refusalsIn, silentRefusal } from './handlers/support/response-errors.ts'
import type { Refused } from '../common/runtime/symptoms.ts'

/** Array elements that are decoded or encoded in one turn of the event loop. They take about a millisecond. */
const ELEMENTS_AT_ONCE = 2000
/** About the memory of a decoded element, with what a handler needs to group or check it. */
const ELEMENT_BYTES = 128

/** A member of a group gives up after these, and most clients do not show the reason. */
const ENDS_MEMBER = new Set(['INVALID_REQUEST', 'GROUP_MAX_SIZE_REACHED', 'SHARE_SESSION_LIMIT_REACHED'])

/** The frame of the response. null: there is none. 'close': only closing the connection can report the failure. */
export type Answer = readonly Part[] | 'close' | null
export type Dispatch = (frame: Buffer, connection: ConnectionInfo) => Promise<Answer>

/** Whether the request in `frame` may be served before earlier ones are answered. This must hold for all of them. */
export function overlaps(frame: Buffer): boolean {
  return frame.length >= 2 && (ROUTES.get(frame.readInt16BE(0))?.inOneTurnUpToBytes ?? 0) > 0
}

export function createDispatch(
  parts: BrokerParts,
  metrics: Metrics,
  onRefused?: (refused: Refused) => void,
): Dispatch {
  const lines = new RepeatedLines(parts.clock)
  const report = (refused: Refused, { client, logger }: RequestContext): void => {
    client?.refused(refused)
    const endsMember = refused.group !== undefined && ENDS_MEMBER.has(refused.error)
    const leftOut = endsMember ? lines.leftOut(`${refused.api} ${refused.error}`) : undefined
    if (leftOut === undefined) logger.debug(refused, 'request refused')
    else logger.info({ ...refused, leftOut }, 'request refused')
    onRefused?.(refused)
  }
  return async (frame, connection) => {
    const session = parts.security.sessions.of(connection)
    if (session.login?.expectsBareFrame === true) return answerBareFrame(session.login, frame)
    const reader = new ByteReader(frame)
    const prefix = decodeRequestPrefix(reader)
    const route = ROUTES.get(prefix.apiKey) ?? OWN_ROUTES.get(prefix.apiKey)
    if (route === undefined || !includesVersion(route.api.versions, prefix.apiVersion)) {
      return refuseVersion(prefix, session)
    }
    const { api } = route
    const { clock } = parts
    const startedMs = clock.monotonicMs()
    const queueMs = startedMs - (connection.receivedMs?.() ?? startedMs)
    const clientId = decodeClientId(reader, includesVersion(api.flexible, prefix.apiVersion)) ?? ''
    if (!session.admits(api, clientId)) return 'close'
    // Before the login, it is unknown whose quotas apply.
    const { isLoggingIn } = session
    const budget = new RequestBudget(session.identity.isBroker)
    const isInTurns = overlaps(frame) && frame.length > route.inOneTurnUpToBytes
    const admitNext = isInTurns ? connection.holdNext?.() : undefined
    const decoded = decodeBody(frame, reader.position, route, prefix.apiVersion, budget)
    const request = decoded instanceof Promise ? await decoded : decoded
    // Before that, the client's user or library is not known.
    const isKnown = !isLoggingIn && api !== ApiVersions
    const client = isKnown ? parts.clients?.request(connection, session, clientId, startedMs) : undefined
    const context = contextOf(parts, connection, session, prefix.apiVersion, clientId, budget, client)
    context.admitNext = admitNext
    let busyMs = 0
    let outcome: RequestOutcome = 'answered'
    // The audit log reports failed logins, with reasons that the client must not see.
    const isReported = !isLoggingIn && !session.identity.isBroker
    const answer = (response: unknown, reason?: string): Answer | Promise<Answer> => {
      parts.traffic.countError((response as { errorCode?: number } | null)?.errorCode ?? 0)
      const told = isLoggingIn ? response : throttled(route, request, response, frame.length, busyMs, context)
      if (told === null) return null
      if (isReported && !context.signal.aborted)
        for (const refused of refusalsIn(api, request, told, context, reason)) report(refused, context)
      return encodeAnswer(api, prefix, told, budget)
    }
    try {
      const handled = route.handle(request, context)
      busyMs = clock.monotonicMs() - startedMs
      const response = await handled
      context.waitedMs ??= handled instanceof Promise ? clock.monotonicMs() - startedMs - busyMs : 0
      if (response === null) outcome = 'unanswered'
      else if (route.audit !== undefined) auditChanges(context, api.name, route.audit(request, response))
      const answered = answer(response)
      return answered instanceof Promise ? await answered : answered
    } catch (error) {
      if (error instanceof TooCostlyError) {
        outcome = 'failed'
        throw error
      }
      const refusal = refuse(error, route, request, context)
      if (refusal === null || !(error instanceof KafkaError)) outcome = 'failed'
      const known = error instanceof KafkaError ? error : undefined
      if (refusal !== null) return await answer(refusal, known?.detail)
      if (known && isReported) report(silentRefusal(api, request, known, context), context)
      return 'close'
    } finally {
      budget.release()
      const tookMs = clock.monotonicMs() - startedMs
      metrics.countRequest(api.name, outcome, tookMs)
      countPhases(metrics, api.name, queueMs, tookMs, context)
    }
  }
}

function countPhases(
  metrics: Metrics,
  api: string,
  queueMs: number,
  tookMs: number,
  context: RequestContext,
): void {
  const { waitedMs: remoteMs = 0, throttledMs: throttleMs = 0 } = context
  const localMs = tookMs - remoteMs
  const all = metrics.phasesMs(api)
  all.queue += queueMs
  all.local += localMs
  all.remote += remoteMs
  all.throttle += throttleMs
  if (context.logThreshold?.level !== 'trace') return
  const { apiVersion, clientId, clientHost: client, identity, logger } = context
  const times = Object.entries({ queueMs, localMs, remoteMs, throttleMs }).map(([name, ms]) => [
    name,
    Number(ms.toFixed(3)),
  ])
  logger.debug(
    { api, apiVersion, user: identity.user, client, clientId, ...Object.fromEntries(times) },
    'request served',
  )
}

/** Counts the time for which the response to the request in `frame` has waited for its client. */
export function countSend(metrics: Metrics, frame: Buffer, ms: number): void {
  const route = frame.length >= 2 ? ROUTES.get(frame.readInt16BE(0)) : undefined
  if (route !== undefined) metrics.phasesMs(route.api.name).send += ms
}

/** Copies field by field, because V8 is much slower at spreading a second object into the first. */
function contextOf(
  parts: BrokerParts,
  { clientHost, listener, signal, mute, lend, holdNext, responseBytesLeft, receivedMs }: ConnectionInfo,
  session: Session,
  apiVersion: number,
  clientId: string,
  budget: RequestBudget,
  client: Client | undefined,
): RequestContext {
  return {
    ...parts,
    apiVersion,
    clientId,
    budget,
    session,
    identity: session.identity,
    access: session.access,
    clientHost,
    listener,
    signal,
    mute,
    lend,
    holdNext,
    responseBytesLeft,
    receivedMs,
    client,
    waitedMs: undefined,
    admitNext: undefined,
    throttledMs: 0,
  }
}

/** After SaslHandshake v0, the messages of a login have no header. A failure has no response. */
async function answerBareFrame(login: Login, message: Buffer): Promise<Answer> {
  try {
    const { reply } = await login.authenticate(message)
    const writer = startFrame()
    writer.bytes(reply)
    return finishFrameParts(writer)
  } catch (error) {
    if (error instanceof KafkaError) return 'close'
    throw error
  }
}

type Prefix = Omit<RequestHeader, 'clientId'>

function refuseVersion(prefix: Prefix, session: Session): Answer | Promise<Answer> {
  const { apiKey, apiVersion } = prefix
  if (apiKey !== ApiVersions.key) {
    throw new MalformedFrameError(`API ${apiKey} in version ${apiVersion} is not served`)
  }
  if (!session.admits(ApiVersions, '')) return 'close'
  return encodeAnswer(ApiVersions, { ...prefix, apiVersion: 0 }, unsupportedVersion(), new RequestBudget())
}

/** Returns the response that reports the failure, or null if the API has no response for it. */
function refuse(error: unknown, route: Route, request: unknown, context: RequestContext): unknown {
  const expected = error instanceof KafkaError
  if (!expected && !context.signal.aborted) logUnexpected(error, route, context)
  const response = route.fail(request, expected ? error : new KafkaError('UNKNOWN_SERVER_ERROR'))
  if (response === null) {
    const { logger, clientHost } = context
    const fields = { err: error, api: route.api.name, client: clientHost }
    logger.info(fields, 'request failed without an answer')
  }
  return response
}

function logUnexpected(error: unknown, route: Route, context: RequestContext): void {
  const { apiVersion, clientId, clientHost } = context
  context.logger.error(
    { err: error, api: route.api.name, apiVersion, clientId, client: clientHost },
    'request failed unexpectedly',
  )
}

/**
 * Decodes the request in `frame`, whose body begins at `position`. A long request is decoded in portions, with other
 * work in between. A request that may overlap with others is decoded at once, because such requests must be handled
 * in order.
 */
function decodeBody(
  frame: Buffer,
  position: number,
  route: Route,
  version: number,
  budget: RequestBudget,
): unknown {
  const { api, inOneTurnUpToBytes, limits } = route
  const atOnce = frame.length > inOneTurnUpToBytes ? ELEMENTS_AT_ONCE : undefined
  try {
    return api.request.decode(version, new ByteReader(frame, position, atOnce, limits))
  } catch (error) {
    if (!(error instanceof LongMessageError)) throw error
    return decodeLong(new ByteReader(frame, position, Infinity, limits), api, version, budget)
  }
}

/** Releases the budget if it rejects. */
async function decodeLong(
  reader: ByteReader,
  api: AnyApi,
  version: number,
  budget: RequestBudget,
): Promise<unknown> {
  await ownTurn()
  try {
    const steps = api.request.decodeSteps(version, reader)
    return await inPortions(budget.during(steps, () => reader.elements * ELEMENT_BYTES))
  } catch (error) {
    budget.release()
    throw error
  }
}

function encodeAnswer(
  api: AnyApi,
  prefix: Prefix,
  response: unknown,
  budget: RequestBudget,
): Part[] | Promise<Part[]> {
  const { apiVersion, correlationId } = prefix
  const body = response as ResponseOf<AnyApi>
  const start = (elementsAtOnce?: number): ByteWriter => {
    const writer = startFrame(elementsAtOnce)
    encodeResponseHeader(api, apiVersion, correlationId, writer)
    return writer
  }
  try {
    const writer = start(ELEMENTS_AT_ONCE)
    api.response.encode(apiVersion, body, writer)
    return finishFrameParts(writer)
  } catch (error) {
    if (!(error instanceof LongMessageError)) throw error
    const writer = start()
    const steps = budget.during(
      api.response.encodeSteps(apiVersion, body, writer),
      () => writer.allocatedBytes,
    )
    return ownTurn()
      .then(() => inPortions(steps))
      .then(() => finishFrameParts(writer))
  }
}
