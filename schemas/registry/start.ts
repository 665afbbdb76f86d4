/** Starts a registry in this process. */
import type { GivenClusterOptions } from '../../client/cluster-options.ts'
import { Cluster } from '../../client/cluster.ts'
import { type HttpServer, serve, type ServerTls } from '../../common/http/server.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { type Logger, silentLogger } from '../../common/runtime/logger.ts'
import { isLoopback } from '../../common/runtime/loopback.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { SCHEMAS_PORT, SCHEMAS_TOPIC } from '../../common/schemas-topic.ts'
import type { PasswordLogin } from '../../common/security/log-in.ts'
import { ANYBODY, Logins } from './access.ts'
import { JudgeThread } from './judge.ts'
import type { Level } from './records.ts'
import { rewrite } from './rewrite.ts'
import { RestServer } from './server.ts'
import { Store } from './store.ts'

export interface Listener {
  readonly host: string
  /** 0 takes a free port. */
  readonly port: number
  readonly tls?: ServerTls | undefined
}

export interface RegistryOptions {
  /** The registry's own client. */
  readonly kafka: GivenClusterOptions
  /** Default: 127.0.0.1:8081. */
  readonly listeners?: readonly Listener[] | undefined
  /** These serve only /health and /metrics. */
  readonly monitoring?: readonly Listener[] | undefined
  /** How callers' passwords are checked at the brokers. Default: as the registry logs in. Without a login, anybody may do everything. */
  readonly logins?: PasswordLogin['mechanism'] | 'none' | undefined
  /** While a cluster is being secured, a caller without a login may still do everything. */
  readonly isLoginOptional?: boolean | undefined
  /** Default: BACKWARD. */
  readonly level?: Level | undefined
  readonly topic?: string | undefined
  readonly replicas?: number | undefined
  /** For a change with all its retries. Default: 20 s. */
  readonly timeoutMs?: number | undefined
  readonly logger?: Logger | undefined
}

export interface RunningRegistry {
  /** The URL of the first listener. */
  readonly url: string
  /** Resolves when the registry has read its topic. It tries until the registry stops. */
  readonly ready: Promise<void>
  readonly stop: () => Promise<void>
}

/** A token with hundreds of groups needs more than Node's 16 KiB of headers. */
const LIMITS = { maxConnections: 4096, maxHeaderSize: 64 * 1024 }
const FOLLOW_MS = 2000
const RETRY_MS = 200
/** A broker that hangs must leave time to try another one. */
const TIMEOUTS = { connectTimeoutMs: 3000, requestTimeoutMs: 5000, callTimeoutMs: 10_000 }

/** Resolves when the registry listens. The topic is created at the first change. */
export async function startRegistry(options: RegistryOptions): Promise<RunningRegistry> {
  const { logger = silentLogger, topic = SCHEMAS_TOPIC, replicas, timeoutMs = 20_000 } = options
  const { listeners = [{ host: '127.0.0.1', port: SCHEMAS_PORT }], monitoring = [] } = options
  const cluster = new Cluster({ clientId: 'brokerkit-schemas', ...TIMEOUTS, ...options.kafka })
  const store = new Store(cluster, { topic, replicas, timeoutMs, level: options.level }, logger)
  const judge = new JudgeThread()
  const mechanism = options.logins ?? mechanismOf(cluster)
  const logins = mechanism === 'none' ? undefined : new Logins(cluster.settings, mechanism)
  const rest = new RestServer({
    store,
    logger,
    judge: judge.ask,
    callerOf: async (authorization) =>
      logins === undefined || (options.isLoginOptional && authorization === undefined)
        ? ANYBODY
        : logins.callerOf(authorization),
    clusterId: async () => (await cluster.metadata([])).clusterId,
  })
  const ready = Promise.withResolvers<void>()
  // The follower logs a failure, and /health shows it.
  const follow = (): Promise<void> =>
    store.follower.catchUp().then(
      () => ready.resolve(),
      () => {},
    )
  let refusal: string | undefined
  const heal = async (): Promise<void> => {
    if (!store.follower.copy.hasLostRecords) return
    try {
      logger.warn({ topic, ...(await rewrite(store)) }, 'the topic had lost records; wrote them again')
    } catch (error) {
      if (refusal !== String(error)) logger.error({ topic, error }, 'cannot write the lost records again')
      refusal = String(error)
    }
  }
  const stopFollowing = repeat(
    systemClock,
    () => (store.follower.isLoaded && !store.follower.failure ? FOLLOW_MS : RETRY_MS),
    () => follow().then(heal),
  )
  const servers: HttpServer[] = []
  const stop = async (): Promise<void> => {
    stopFollowing()
    await Promise.all(servers.map((server) => server.close()))
    judge.close()
    logins?.close()
    cluster.close()
  }
  void follow()
  try {
    for (const listener of [...listeners, ...monitoring]) {
      const { host, port, tls } = listener
      const routes = listeners.includes(listener) ? rest.api(isLoopback(host)) : rest.monitoring
      servers.push(await serve({ host, port }, { ...LIMITS, tls }, routes))
    }
  } catch (error) {
    await stop()
    throw error
  }
  const { host, tls } = listeners[0]!
  const url = `${tls ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${servers[0]!.port}`
  return { url, ready: ready.promise, stop }
}

function mechanismOf({ settings: { login } }: Cluster): NonNullable<RegistryOptions['logins']> {
  if (login === undefined) return 'none'
  return typeof login === 'function' || login.mechanism === 'OAUTHBEARER' ? 'SCRAM-SHA-512' : login.mechanism
}
