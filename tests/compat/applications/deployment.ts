/** Runs one application in a folder of its own, sends its input, and checks its results. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'

import { execa } from 'execa'

import {
  type Cluster,
  describeGroup,
  LATEST,
  listGroupOffsets,
  listGroups,
  listOffsets,
  Producer,
} from '../../../client/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { type Application, keyOf } from './applications.ts'

export const WAIT_MS = 420_000

export class Deployment {
  readonly application: Application
  /** How many numbers the input has. */
  sent = 0
  readonly #folder: string
  readonly #log: string
  #cluster!: Cluster
  #process: (Promise<unknown> & { kill(signal?: NodeJS.Signals): boolean }) | undefined

  constructor(application: Application, folder: string) {
    this.application = application
    this.#folder = folder
    this.#log = path.join(folder, 'output.log')
    mkdirSync(folder)
  }

  /** `cluster` is the test's own client of the cluster that the settings name. */
  configure(cluster: Cluster, settings?: string): void {
    this.#cluster = cluster
    if (settings !== undefined)
      writeFileSync(path.join(this.#folder, this.application.settingsFile), `${settings}\n`)
  }

  deleteLocalState(): void {
    rmSync(path.join(this.#folder, 'state'), { recursive: true, force: true })
  }

  async members(): Promise<string[]> {
    const { name } = this.application
    if (!(await listGroups(this.#cluster)).some(({ groupId }) => groupId === name)) return []
    return (await describeGroup(this.#cluster, name)).members.map(({ memberId }) => memberId)
  }

  /** Resolves when the application has joined its group. Input that waited for a slow start would rightly cause an alert. */
  async start(): Promise<void> {
    const former = await this.members()
    const [program, ...args] = this.application.command
    const log = { file: this.#log, append: true }
    const options = { cwd: this.#folder, stdout: log, stderr: log, buffer: false, reject: false }
    this.#process = execa(program!, args, { ...options, forceKillAfterDelay: WAIT_MS })
    void this.#process.then(() => (this.#process = undefined))
    await this.#waitUntil('joins its group', async () =>
      (await this.members()).some((id) => !former.includes(id)),
    )
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#process?.kill(signal)
    await this.#process
  }

  async send(count: number): Promise<void> {
    await this.#produce(Array.from({ length: count }, () => this.sent++))
  }

  /** Waits until the application has committed all input. Its results must then be right. */
  async check(): Promise<void> {
    const { name, input } = this.application
    await this.#waitUntil('has committed all input', async () => {
      const offsets = await listGroupOffsets(this.#cluster, name)
      const ends = await listOffsets(
        this.#cluster,
        offsets.map(({ topic, partition }) => ({ topic, partition, timestamp: LATEST })),
      )
      return (
        offsets.some(({ topic }) => topic === input) &&
        ends.every((end, index) => end.error === undefined && end.offset === offsets[index]!.offset)
      )
    })
    const expected = this.application.expected(Array.from({ length: this.sent }, (_, number) => number))
    let results: object | undefined
    const areRight = async (): Promise<boolean> =>
      isDeepStrictEqual((results = await this.application.results(this.#cluster)), expected)
    // Records may still wait in an internal topic in which the group has never committed.
    await this.#waitUntil('has the right results', areRight, 90_000).finally(() =>
      expect({ [name]: results }).toEqual({ [name]: expected }),
    )
  }

  async #produce(numbers: readonly number[]): Promise<void> {
    const producer = new Producer(this.#cluster)
    const records = numbers.map((number) => ({
      topic: this.application.input,
      key: keyOf(number),
      value: String(number),
    }))
    await Promise.all(records.map((record) => producer.send(record)))
    await producer.close()
  }

  async #waitUntil(what: string, condition: () => Promise<boolean>, timeoutMs = WAIT_MS): Promise<void> {
    const whileRunning = async (): Promise<boolean> => {
      if (this.#process === undefined) throw new Error('the application has ended')
      return (await condition()) || sleep(1000, false)
    }
    await waitUntil(whileRunning, what, timeoutMs).catch((cause: unknown) => {
      throw new Error(
        `${this.application.name}: ${String(cause)}\n${readFileSync(this.#log, 'utf8').slice(-5000)}`,
        { cause },
      )
    })
  }
}
