/**
 * The real broker (broker/server.ts) on a simulated clock, network, disk and quorum. The brokers of a node share its
 * power, clock and links. The first broker starts the others and takes them along, as in broker/extra-brokers.ts.
 */
import { type Config, loadConfig } from '../../broker/config/config.ts'
import { brokerIdsOf, portOfBroker } from '../../common/broker-ids.ts'
import { configOf, settingsOfBrokers } from '../../broker/config/node-config.ts'
import { BrokerServer } from '../../broker/server.ts'
import { randomUuid } from './random.ts'
import { RECIPIENTS_FILE, type SimulatedBucket } from './simulated-bucket.ts'
import { SimulatedDisk } from './simulated-disk.ts'
import type { SimulatedNetwork } from './simulated-network.ts'
import { SimulatedProcess } from './simulated-process.ts'
import type { SimulatedQuorum } from './simulated-quorum.ts'
import type { Story } from './story.ts'
import type { Truncations } from './truncations.ts'
import type { World } from './world.ts'

const BROKER_PORT = 9092
export const LOG_DIRECTORIES = ['/data/a', '/data/b'] as const
/** systemd's RestartSec, plus the time that a process takes to load. */
const RESTART_MS = 1_000
const TOTAL_BYTES = 2 ** 40
const OFFLINE = 'log directory taken offline'
/** After this time broker/main.ts exits, even with unfinished work. */
const STOP_TIMEOUT_MS = 10_000

export interface SimulatedCluster {
  readonly world: World
  readonly network: SimulatedNetwork
  readonly quorum: SimulatedQuorum
  readonly bucket: SimulatedBucket
  readonly story: Story
  readonly truncations: Truncations
  /** The names of the hosts begin with this word. */
  readonly hosts: string
  readonly settings: Readonly<Record<string, string>>
}

export class SimulatedBroker {
  readonly id: number
  readonly node: number
  /** All brokers of this machine, the first broker first. */
  readonly machine: readonly SimulatedBroker[]
  readonly host: string
  readonly disk: SimulatedDisk
  readonly #cluster: SimulatedCluster
  #process: SimulatedProcess
  #server: BrokerServer | undefined
  /** Whether the process is to run. If it ends by itself, it is started again, as systemd does. */
  #wanted = false
  #clockOffsetMs = 0
  #boots = 1
  isServing = false
  /** When the process was last started. */
  startedMs = 0
  /** Whether a log directory has gone offline in this life of the process. Only a restarted process uses the directory again. */
  hasOfflineDirectory = false
  #hasUnreadableSegment = false
  /** Whether the machine has lost data, and not all replicas have been in sync since. */
  isHarmed = false
  onPowerCut: (() => void) | undefined
  onStart: (() => void) | undefined

  /** Returns the brokers of one machine. */
  static ofNode(node: number, processes: number, cluster: SimulatedCluster): SimulatedBroker[] {
    const machine: SimulatedBroker[] = []
    for (const id of brokerIdsOf(node, processes))
      machine.push(new SimulatedBroker(id, node, machine, cluster))
    return machine
  }

  private constructor(
    id: number,
    node: number,
    machine: readonly SimulatedBroker[],
    cluster: SimulatedCluster,
  ) {
    this.id = id
    this.node = node
    this.machine = machine
    this.host = `${cluster.hosts}-${node}`
    this.#cluster = cluster
    this.disk = new SimulatedDisk(cluster.world.random)
    this.#process = this.#newProcess()
    this.#process.kill()
  }

  get address(): { host: string; port: number } {
    return { host: this.host, port: portOfBroker(BROKER_PORT, this.node, this.id) }
  }

  /** The extra brokers, if this is the first broker. */
  get extras(): readonly SimulatedBroker[] {
    return this.id === this.node ? this.machine.slice(1) : []
  }

  get clockOffsetMs(): number {
    return this.machine[0]!.#clockOffsetMs
  }

  set clockOffsetMs(offsetMs: number) {
    this.machine[0]!.#clockOffsetMs = offsetMs
  }

  get isRunning(): boolean {
    return !this.#process.isDead
  }

  get isPaused(): boolean {
    return this.#process.isPaused
  }

  #newProcess(): SimulatedProcess {
    return new SimulatedProcess(this.#cluster.world, this.host, () => this.clockOffsetMs)
  }

  start(): void {
    this.#wanted = true
    if (this.isRunning) return
    const first = this.machine[0]!
    if (this !== first && !first.isServing) return first.start()
    for (const extra of this.extras) extra.kill()
    this.onStart?.()
    const { world, network, quorum, story, truncations, bucket, settings } = this.#cluster
    network.powerOn(this.host)
    const process = this.#newProcess()
    this.#process = process
    this.hasOfflineDirectory = this.#hasUnreadableSegment = false
    this.startedMs = world.nowMs
    const files = this.disk.of(process)
    const server = new BrokerServer({
      bucket: 'bucket.url' in settings ? bucket.of(process, this.id) : undefined,
      config: this.#config(),
      store: quorum.storeOf(process),
      clock: process.clock,
      logger: story.logger(this.id, {}, (message, fields) => {
        truncations.heard(this.id, message, fields)
        if (message === OFFLINE) this.hasOfflineDirectory = true
        if (message.includes('copied again') && String(fields['problem']).startsWith('EIO'))
          this.#hasUnreadableSegment = true
      }),
      random: world.random,
      onFailure: (error) => {
        story.tell(this.id, `fails: ${error.message}`)
        this.#endedByItself(process)
      },
      context: {
        network: network.of(process),
        files: {
          ...files,
          readFile: (file) => (file === RECIPIENTS_FILE ? Buffer.from('age1team') : files.readFile(file)),
        },
        lock: () => ({ release: () => {} }),
        measure: () =>
          Promise.resolve({
            fileSystem: 'simulated',
            totalBytes: TOTAL_BYTES,
            usableBytes: this.disk.usableBytes,
          }),
        deviceWrites: () => () => (this.disk.isStalled ? 0 : world.nowMs),
        bootId: `boot ${this.#boots}`,
        newUuid: () => randomUuid(world.random),
      },
    })
    this.#server = server
    server.start().then(
      () => {
        if (this.#process !== process) return
        this.isServing = true
        if (this.#wanted) for (const extra of this.extras) extra.start()
      },
      (error: unknown) => {
        if (process.isDead) return
        story.tell(this.id, `does not start: ${String(error)}`)
        this.#endedByItself(process)
      },
    )
  }

  /** Each broker has a simulated disk of its own, so all use the same paths. */
  #config(): Config {
    const node = loadConfig({
      'node.id': String(this.node),
      listeners: `PLAINTEXT://${this.host}:${BROKER_PORT}`,
      'quorum.connect': 'quorum:2379',
      ...this.#cluster.settings,
    })
    const ids = this.machine.map(({ id }) => id)
    const own = settingsOfBrokers(node, ids)[ids.indexOf(this.id)]!
    return configOf({ ...own, values: new Map([...own.values, ['log.dirs', LOG_DIRECTORIES]]) })
  }

  #endedByItself(process: SimulatedProcess): void {
    if (process.isDead) return
    for (const extra of this.extras) extra.kill()
    this.#end(process)
    this.#cluster.world.after(RESTART_MS, () => {
      if (this.#wanted && this.#process === process) this.start()
    })
  }

  #end(process: SimulatedProcess): void {
    if (process === this.#process) this.isServing = false
    process.kill()
  }

  /** kill -9. The written bytes stay in the machine's memory and on its disk. */
  kill(): void {
    this.#wanted = false
    this.#end(this.#process)
    for (const extra of this.extras) extra.kill()
  }

  /** kill -9 during the next write. Only a part of that write reaches the disk. */
  killInNextWrite(): void {
    this.disk.onNextWrite = () => {
      this.#cluster.story.tell(this.id, 'is killed in the middle of a write')
      this.kill()
    }
  }

  /** Restarts the process if a log directory is offline or has failed under the scrub, so that the broker uses the directory again. */
  restartIfOffline(): void {
    if (!(this.hasOfflineDirectory || this.#hasUnreadableSegment) || !this.#wanted) return
    this.#cluster.story.tell(this.id, 'is restarted to use its log directories again')
    this.kill()
    this.start()
  }

  /** Cuts the power of the machine. Its peers get no notice, and unsynced writes are lost or torn. */
  cutPower(): void {
    this.#cluster.network.powerOff(this.host)
    for (const broker of this.machine) {
      broker.kill()
      broker.disk.losePower()
      broker.onPowerCut?.()
      broker.isHarmed = true
      broker.#boots += 1
    }
  }

  pause(): void {
    this.#process.pause()
  }

  continue(): void {
    this.#process.continue()
  }

  /** SIGTERM. The process ends after it has handed over its partitions and closed, or at systemd's timeout. */
  stop(): void {
    for (const extra of this.extras) extra.stop()
    this.#wanted = false
    const process = this.#process
    const server = this.#server
    if (process.isDead || server === undefined) return
    this.isServing = false
    this.#cluster.world.after(STOP_TIMEOUT_MS, () => this.#end(process))
    process.run(() => {
      void server.stop().then(() => this.#end(process))
    })
  }
}
