/** Starts the two servers that are compared. Each one is a separate process with a fresh data directory. */
import { kafkaTools, type KafkaTools } from '../tests/setup/kafka-tools.ts'
import { startKafkaServer } from '../tests/support/kafka-server.ts'
import { startBroker } from '../tests/support/start-broker.ts'
import { ageSeconds } from './process-usage.ts'

export type ContenderName = 'ours' | 'kafka'

/** The options that bin/kafka-server-start.sh gives to the JVM. */
export const KAFKA_JVM = [
  '-Xmx1G',
  '-Xms1G',
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
  '-Djava.awt.headless=true',
]
/** The values of Kafka's sample server.properties. */
export const KAFKA_SETTINGS = {
  'num.network.threads': '3',
  'num.io.threads': '8',
  'socket.send.buffer.bytes': '102400',
  'socket.receive.buffer.bytes': '102400',
}

export interface Contender {
  readonly name: ContenderName
  /** "host:port" */
  readonly address: string
  readonly pid: number
  /** Time from the start of the process until it served. */
  readonly startSeconds: number
  stop(): Promise<void>
}

export interface ContenderOptions {
  readonly overrides?: Readonly<Record<string, string>>
  /**
   * Folder for settings and data, so that the server can be started again. Default: a temporary folder, removed by
   * `stop`.
   */
  readonly folder?: string
  /** The port of the first listener. Default: a free one. */
  readonly port?: number
  /** See `BenchOptions`. */
  readonly against: string | undefined
}

export async function startContender(
  name: ContenderName,
  tools: KafkaTools,
  { overrides, against, ...options }: ContenderOptions,
): Promise<Contender> {
  const release = name === 'ours' ? undefined : against
  const server =
    name === 'kafka' && release === undefined
      ? await startKafkaServer(tools, {
          jvm: KAFKA_JVM,
          overrides: { ...KAFKA_SETTINGS, ...overrides },
          ...options,
        })
      : await startBroker({
          ...options,
          ...(overrides === undefined ? {} : { overrides }),
          ...(release === undefined ? {} : { release }),
        })
  return {
    name,
    address: server.address,
    pid: server.pid,
    startSeconds: ageSeconds(server.pid),
    stop: async () => void (await server.stop()),
  }
}

/** Returns Java, and the jars of Kafka's tools and server. Installs them if possible. */
export async function requireKafkaTools(report: (line: string) => void): Promise<KafkaTools> {
  const found = await kafkaTools.ensure(report)
  if (!found.available) throw new Error(`${kafkaTools.name}: missing ${found.missing}`)
  return found.value
}
