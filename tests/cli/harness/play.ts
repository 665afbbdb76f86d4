/** Plays a script on a new cluster, with Kafka's tools or with ours, and brings the answers into a form that repeats. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { Cluster } from '../../../client/cluster.ts'
import { startCluster } from '../../support/start-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { effectOf, stateOf } from './effect.ts'
import { type Output, runOurs, wordsOf } from './in-process.ts'
import type { Answer, Case, Scene, Script } from './script.ts'

export interface Servers {
  readonly addresses: readonly string[]
  /** Only Kafka 2.8 has one. Our tools never connect to it. */
  readonly zookeeper?: string
  readonly logDirs: readonly string[]
  stop(): Promise<void>
}

export type Runner = (words: readonly string[], stdin: string, bootstrap: string) => Promise<Output>

export interface Recording {
  /** The release of Apache Kafka whose tools gave the answers. */
  readonly kafka: string
  readonly answers: readonly (Answer & { readonly line: string })[]
}

const TESTS = path.resolve(import.meta.dirname, '..')
const NO_ZOOKEEPER = '127.0.0.1:2181'

export const SCRIPT_NAMES = readdirSync(path.join(TESTS, 'scripts')).map((file) => path.parse(file).name)

export async function loadScript(name: string): Promise<Script> {
  return ((await import(`../scripts/${name}.ts`)) as { script: Script }).script
}

export function recordingFile(name: string): string {
  return path.join(TESTS, 'recorded', `${name}.json`)
}

export function readRecording(name: string): Recording | undefined {
  const file = recordingFile(name)
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Recording) : undefined
}

export const ours: Runner = (words, stdin, bootstrap) =>
  runOurs(words, { stdin, env: { BROKERKIT_BOOTSTRAP_SERVERS: bootstrap } })

export async function startOurServers({ brokers = 1, settings }: Script): Promise<Servers> {
  const cluster = await startCluster({
    brokers,
    overrides: { 'group.initial.rebalance.delay.ms': '0', ...settings },
  })
  const logDirs = cluster.ids.map((id) => cluster.broker(id).logDir)
  return { addresses: cluster.bootstrap, logDirs, stop: () => cluster.stop() }
}

export class Play {
  readonly #script: Script
  readonly #servers: Servers
  readonly #scene: Scene
  /** What stands for what in command lines and answers. Longer values come first. */
  readonly #variables: readonly (readonly [string, string])[]
  readonly #closers: (() => void | Promise<void>)[] = []

  constructor(script: Script, servers: Servers) {
    this.#script = script
    this.#servers = servers
    const { addresses, logDirs, zookeeper = NO_ZOOKEEPER } = servers
    const [bootstrap, folder] = [addresses[0]!, mkdtempSync(path.join(os.tmpdir(), 'brokerkit-cli-'))]
    const numbered = (name: string, values: readonly string[]): (readonly [string, string])[] =>
      values.map((value, index) => [index === 0 ? name : `${name}${index + 1}`, value] as const).reverse()
    this.#variables = [
      ...numbered('$BOOTSTRAP', addresses),
      ...numbered('$LOGS', logDirs),
      ['$DIR', folder],
      ['$ZOOKEEPER', zookeeper],
    ]
    for (const [name, text] of Object.entries(script.files ?? {}))
      writeFileSync(path.join(folder, name), this.#filled(text))
    this.#scene = {
      cluster: new Cluster({ bootstrap: addresses }),
      bootstrap,
      folder,
      logDirs,
      atEnd: (close) => void this.#closers.push(close),
      run: async (line, stdin = '') => {
        const { stdout, stderr, code } = await ours(wordsOf(this.#filled(line)), stdin, bootstrap)
        if (code !== 0) throw new Error(`${line} exited with ${code}: ${stdout}${stderr}`)
        return stdout
      },
    }
  }

  async answer(one: Case, runner: Runner): Promise<Answer> {
    await one.before?.(this.#scene)
    const before = await this.#agreedState()
    const { stdout, stderr, code } = await runner(
      wordsOf(this.#filled(one.line)),
      one.stdin ?? '',
      this.#scene.bootstrap,
    )
    await one.after?.(this.#scene)
    const effect = effectOf(before, await this.#agreedState()).map((line) => this.#normalised(line))
    const text = this.#normalised(stdout)
    return {
      stdout: one.anyOrder ? text.split('\n').sort().join('\n') : text,
      stderr: this.#normalised(gistOf(stderr)),
      code,
      effect,
    }
  }

  async end(): Promise<void> {
    for (const close of this.#closers.reverse()) await close()
    this.#scene.cluster.close()
    await this.#servers.stop()
    rmSync(this.#scene.folder, { recursive: true, force: true })
  }

  /** Brokers learn of a change one after another. This waits until all of them show the same state. */
  async #agreedState(): Promise<string[]> {
    const views = this.#servers.addresses.map((address) => new Cluster({ bootstrap: [address] }))
    let states: string[][] = []
    const agree = async (): Promise<boolean> => {
      states = await Promise.all(views.map(stateOf))
      return states.every((state) => effectOf(states[0]!, state).length === 0)
    }
    await waitUntil(agree, 'all brokers show the same state').finally(() =>
      views.forEach((view) => view.close()),
    )
    return states[0]!
  }

  #filled(text: string): string {
    return this.#variables.reduce((all, [name, value]) => all.replaceAll(name, value), text)
  }

  #normalised(text: string): string {
    const general = this.#variables
      .reduce((all, [name, value]) => all.replaceAll(value, () => name), text)
      .replaceAll(/\b[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}\b/g, 'UUID')
      .replaceAll(/(?<=(?:TopicId:|Cluster ID:|"topic_id":|"id":)\s*"?)[\w-]{22}/g, 'ID')
      .replaceAll(/\b1[7-9]\d{11}\b/g, 'MILLISECONDS')
      .replaceAll(/\b\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d[,.:]\d{3}\b/g, 'TIME')
    return this.#script.normalise?.(general) ?? general
  }
}

/** Kafka's console consumer begins with a hint at KIP-848, which would hide the line that counts. */
const NOISE = /^(SLF4J:|log4j:|The consumer rebalance protocol )/
const LOG_LINE = /^\[[^\]]+\] (WARN|INFO|ERROR) /

function gistOf(stderr: string): string {
  const lines = stderr.split('\n').filter((line) => line.trim() !== '' && !NOISE.test(line))
  const start = lines.findIndex((line) => (LOG_LINE.exec(line)?.[1] ?? 'ERROR') === 'ERROR')
  const first = lines[start] ?? ''
  if (!LOG_LINE.test(first)) return first.replace('Exception in thread "main" ', '')
  return `ERROR ${/(?:[a-z]+\.)+\w+Exception/.exec(lines.slice(start).join('\n'))?.[0] ?? ''}`
}
