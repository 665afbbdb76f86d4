/** The dispatch, sessions and mechanisms of one SASL listener, without sockets and with a manual clock. */
import { createLocalJWKSet } from 'jose'
import { createDispatch } from '../../broker/dispatch.ts'
import { Traffic } from '../../broker/handlers/support/traffic.ts'
import type { BrokerParts } from '../../broker/handlers/context.ts'
import type { Credentials } from '../../broker/metadata/security-keys.ts'
import { ShardedMap } from '../../broker/metadata/sharded-map.ts'
import type { ClientConnection, Send } from '../../common/protocol/connection-info.ts'
import { FRAME_PREFIX_BYTES } from '../../common/protocol/frame.ts'
import { decodeResponseHeader, encodeRequestHeader } from '../../common/protocol/headers.ts'
import { ByteReader } from '../../common/protocol/reader.ts'
import type { DecodedResponse } from '../../common/protocol/schema.ts'
import { atOnce } from '../../common/protocol/steps.ts'
import { ByteWriter, inMemory } from '../../common/protocol/writer.ts'
import { Metrics } from '../../common/runtime/metrics.ts'
import { FULL_ACCESS } from '../../broker/security/access.ts'
import { AuditLog } from '../../broker/security/audit.ts'
import { credentialFrom, saltPassword } from '../../common/security/scram.ts'
import { LoginLimits } from '../../broker/security/login-limits.ts'
import { oauthBearer } from '../../broker/security/sasl/oauth-bearer.ts'
import { Passwords } from '../../broker/security/sasl/passwords.ts'
import { type Session, Sessions } from '../../broker/security/sessions.ts'
import { AUDIENCE, identityProvider, ISSUER } from './identity-provider.ts'
import { ManualClock } from './manual-clock.ts'
import { type RecordedLine, recordingLogger } from './recording-logger.ts'

/** The only user with a credential. The salt is like the salts of Kafka's tools. */
export const ALICE = { mechanism: 'SCRAM-SHA-256', user: 'alice', password: 'pässword of alice' } as const
const [SALT, ITERATIONS] = [Buffer.from('1x9k2m4qz7w0c5v8b3n6j1h4t'), 4100]
const SALTED = await saltPassword(ALICE.mechanism, ALICE.password, SALT, ITERATIONS)
/** A user of the JAAS options. */
export const BOB = { mechanism: 'PLAIN', user: 'bob', password: 'password of bob' } as const
export const PROVIDER = identityProvider()
const keyOf = createLocalJWKSet(PROVIDER.jwks)

export class ClosedError extends Error {}

export interface SceneClient {
  readonly session: Session
  /** Both reject with a ClosedError if there is no response. */
  readonly send: Send
  readonly sendFrame: (frame: Buffer) => Promise<Buffer>
  readonly isOpen: () => boolean
}

export interface LoginScene {
  readonly lines: RecordedLine[]
  /** The delays of failed logins. They are noted, and take no time. */
  readonly delaysMs: number[]
  isOptional: boolean
  /** `damage` changes each frame on its way to the broker. */
  connect(clientHost?: string, damage?: (frame: Buffer) => Buffer): SceneClient
  removeAlice(): void
  /** Moves the clock, then reviews the sessions once. */
  pass(ms: number): void
}

export async function loginScene(maxLifetimeMs = Infinity): Promise<LoginScene> {
  const clock = new ManualClock(Date.now())
  clock.sleep = async (delayMs) => void scene.delaysMs.push(delayMs)
  const { logger, lines } = recordingLogger()
  const credentials = atOnce(
    new ShardedMap<Credentials>().with(
      new Set([ALICE.user]),
      () => new Map([[ALICE.mechanism, credentialFrom(ALICE.mechanism, SALTED, SALT, ITERATIONS)]]),
    ),
  )
  const image = { credentials }
  const [audit, limits] = [new AuditLog(logger, clock), new LoginLimits(clock)]
  const tokens = { valid: () => undefined, credentialOf: async () => undefined }
  const passwords = new Passwords({ metadata: { image }, decoySecret: () => 'secret', tokens, limits })
  const starts = Object.entries({
    'SCRAM-SHA-256': await passwords.scram('SCRAM-SHA-256'),
    'SCRAM-SHA-512': await passwords.scram('SCRAM-SHA-512'),
    PLAIN: passwords.plain(new Map([[BOB.user, BOB.password]]), false),
    OAUTHBEARER: oauthBearer({
      keyOf,
      issuer: ISSUER,
      audiences: [AUDIENCE],
      userClaim: 'sub',
      clockSkewSeconds: 30,
      clock,
    }),
  })
  const mechanisms = new Map(starts.map(([name, start]) => [name, { start, maxLifetimeMs }]))
  const sessions = new Sessions({
    rulesOf: () => ({
      protocol: 'SASL_PLAINTEXT',
      login: { mechanisms, maxMessageBytes: 10_000, failureDelayMs: 100, limits, audit, clock },
      needsCertificate: () => false,
      isOptional: () => scene.isOptional,
    }),
    accessOf: () => FULL_ACCESS,
    onUnsecured: () => () => {},
    audit,
    clock,
  })
  // Logins use no other parts.
  const traffic = new Traffic(() => new Map())
  const parts = {
    clock,
    logger,
    metadata: { image: { brokers: new Map() } },
    quotas: { active: false },
    security: { sessions },
    traffic,
  } as unknown as BrokerParts
  const dispatch = createDispatch(parts, new Metrics())

  const scene: LoginScene = {
    lines,
    delaysMs: [],
    isOptional: false,
    connect(clientHost = '10.0.0.1', damage = (frame) => frame) {
      let isOpen = true
      const close = (): void => void (isOpen = false)
      const connection: ClientConnection = {
        clientHost,
        listener: 'CLIENTS',
        signal: new AbortController().signal,
        lend: (sizeBytes) => Buffer.alloc(sizeBytes),
        responseBytesLeft: () => Infinity,
        mute: () => {},
        restrict: () => {},
        close,
        destroy: close,
      }
      const sendFrame = async (frame: Buffer): Promise<Buffer> => {
        const answer = isOpen ? await dispatch(damage(frame), connection) : null
        if (answer === null || answer === 'close') throw new ClosedError('the connection is closed')
        return Buffer.concat(answer.map((part) => inMemory(part))).subarray(FRAME_PREFIX_BYTES)
      }
      const send: Send = async (api, apiVersion, request) => {
        const writer = new ByteWriter()
        encodeRequestHeader(api, { apiVersion, correlationId: 1, clientId: 'scene' }, writer)
        api.request.encode(apiVersion, request, writer)
        const reader = new ByteReader(await sendFrame(writer.toBuffer()))
        decodeResponseHeader(api, apiVersion, reader)
        return api.response.decode(apiVersion, reader) as DecodedResponse<typeof api>
      }
      return { session: sessions.open(connection), send, sendFrame, isOpen: () => isOpen }
    },
    removeAlice() {
      image.credentials = new ShardedMap()
    },
    pass(ms) {
      clock.advance(ms)
      atOnce(sessions.review())
    },
  }
  return scene
}
