/** Several checkouts in real repositories work on hosts that keep only their record, their releases and the guard. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { newest, RECORD_FILE, recordsOn, type AppliedRecord } from '../../../provision/applied/record.ts'
import { below, whileRecorded, type RecordedRun } from '../../../provision/apply/recorded-run.ts'
import { readClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { inventoryFromClusterFile } from '../../../provision/cluster-file/inventory.ts'
import { putFile } from '../../../provision/commands/files.ts'
import { lookAtUsed } from '../../../provision/commands/release.ts'
import type { Command } from '../../../provision/commands/shell.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { silentProgress } from '../../../provision/operator/progress.ts'
import type { Held, Host, Output, RunOptions } from '../../../provision/ssh/host.ts'
import type { ReleasedHost } from '../../../provision/steps/services.ts'
import { commitAll, git } from '../../support/git.ts'
import { same } from '../../support/machine-in-memory.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
export const HOURS = 'log.retention.hours'
export const REFUSAL = 'this checkout would undo changes that it has never seen. Nothing was changed.'

export class RecordingHost implements Host {
  readonly name = 'a host'
  record = ''
  managed = ''
  releases: string[] = []
  properties = 'listeners=PLAINTEXT://:9092'

  async run(command: Command, { stdin }: RunOptions = {}): Promise<Output> {
    const text = command.argv.join(' ')
    if (same(command, putFile('', { owner: '', mode: '' }))) {
      if (text.includes(RECORD_FILE)) this.record = stdin as string
      else this.managed = stdin as string
    }
    const used = [this.releases.at(-1) ?? '-', '-', ...this.releases].join('\n')
    const stdout =
      text === `cat ${RECORD_FILE}` ? this.record : same(command, lookAtUsed('')) ? used : this.properties
    return { exitCode: 0, stdout, stderr: '' }
  }

  attempt(command: Command): Promise<Output> {
    return this.run(command)
  }

  async hold(): Promise<Held> {
    return { isAlive: () => true, write: () => {}, release: async () => {} }
  }

  close(): void {}
}

export let hosts: RecordingHost[]
let origin: string

/** A folder with cluster.yaml and with the kit's package.json. The file `kit` has the id of the release that it makes. */
export class Desk {
  readonly folder: string
  readonly said: string[] = []

  constructor(folder = newPath('desk')) {
    this.folder = folder
  }

  static clone(...options: readonly string[]): Desk {
    const desk = new Desk()
    git(origin, 'clone', ...options, `file://${origin}`, desk.folder)
    return desk
  }

  /** The files, without git and without .brokerkit. */
  copy(): Desk {
    const desk = new Desk()
    cpSync(this.folder, desk.folder, { recursive: true, filter: (name) => !/\.(git|brokerkit)$/.test(name) })
    return desk
  }

  write(hours?: number, more: object = {}): this {
    const nodes = [1, 2, 3].map((id) => ({ id, address: `192.0.2.${id}` }))
    const file = { name: 'demo', nodes, broker: { settings: { [HOURS]: hours } }, ...more }
    writeFileSync(path.join(this.folder, 'cluster.yaml'), JSON.stringify(file))
    return this
  }

  kit(release: string, version = '0.1.0'): this {
    writeFileSync(path.join(this.folder, 'package.json'), JSON.stringify({ version }))
    writeFileSync(path.join(this.folder, 'kit'), release)
    return this
  }

  push(): this {
    commitAll(this.folder)
    git(this.folder, 'push', 'origin', 'HEAD:main')
    return this
  }

  pull(): this {
    git(this.folder, 'pull', '--ff-only')
    return this
  }

  apply(undo?: number, verb = 'apply'): Promise<void> {
    const id = readFileSync(path.join(this.folder, 'kit'), 'utf8')
    return this.run(verb, undo, async (run, nodes, begin) => {
      await run.refuseStaleFile()
      await run.refuseStaleRelease(nodes.map((node) => ({ ...node, release: { id } }) as ReleasedHost))
      run.applies()
      if (hosts.every(({ releases }) => releases.at(-1) === id)) return
      await begin()
      for (const host of hosts) host.releases = [...host.releases.filter((used) => used !== id), id]
    })
  }

  set(hours?: number): Promise<void> {
    return this.run('set', undefined, async (run) => {
      await run.refuseStaleFile(below('broker.settings'))
      this.write(hours)
    })
  }

  rollback(): Promise<void> {
    return this.run('rollback', undefined, async (_run, _nodes, begin) => {
      await begin()
      for (const host of hosts) host.releases.pop()
    })
  }

  async run(
    verb: string,
    undo: number | undefined,
    work: (run: RecordedRun, nodes: readonly Node[], begin: () => Promise<void>) => Promise<void>,
  ): Promise<void> {
    const clusterFile = await readClusterFile(path.join(this.folder, 'cluster.yaml'))
    const inventory = inventoryFromClusterFile(clusterFile)!
    const nodes = hosts.map((host, index) => ({ host, inventory: inventory.nodes[index]! }))
    const options = {
      progress: { ...silentProgress, line: (text: string) => void this.said.push(text) },
      root: this.folder,
      undo,
    }
    await whileRecorded(nodes, { inventory, clusterFile }, options, verb, (run, roll) =>
      work(run, nodes, roll.beforeChanges!),
    )
  }
}

export async function record(): Promise<AppliedRecord> {
  return newest(await recordsOn(hosts.map((host) => ({ host }) as unknown as Node)), 'demo')
}

export async function hours(): Promise<string | undefined> {
  return (await record()).values[`broker.settings.${HOURS}`]
}

export let first: Desk
export let second: Desk

/** For `beforeEach`: new hosts, and two checkouts that have the same commit. */
export async function setUpDesks(): Promise<void> {
  hosts = [new RecordingHost(), new RecordingHost(), new RecordingHost()]
  origin = newPath('origin')
  mkdirSync(origin)
  git(origin, 'init', '--bare', '--initial-branch=main')
  first = Desk.clone().write().kit('r1').push()
  await first.apply()
  second = Desk.clone()
}
