/**
 * Another program fills the disk of a host while provisioning writes there. The real commands run on a small file
 * system.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, readdirSync, readlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { putFile } from '../../../provision/commands/files.ts'
import type { Command } from '../../../provision/commands/shell.ts'
import { CommandFailed } from '../../../provision/ssh/host-errors.ts'
import type { Host, Output, RunOptions } from '../../../provision/ssh/host.ts'
import { HOME } from '../../../provision/commands/host-layout.ts'
import { idOfSums, parseSums, type Release } from '../../../provision/release/release.ts'
import { lookAtRelease } from '../../../provision/steps/release.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { tmpfsDisks } from '../../setup/small-disks.ts'
import { describeWith } from '../../support/requires.ts'
import { mountDisk, type SmallDisk } from '../../support/small-disk.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const MiB = 2 ** 20
/** A release needs 64 MiB beyond its own size. */
const DISK_MIB = 80
const PROGRAM_MIB = 4
const newPath = tempFolder()

/** Runs commands on this machine, with the small disk in the place of HOME. */
class HostWithDisk implements Host {
  readonly name = 'node 1 (b-1)'
  readonly #disk: SmallDisk

  constructor(disk: SmallDisk) {
    this.#disk = disk
  }

  async run(command: Command, options?: RunOptions): Promise<Output> {
    const output = await this.attempt(command, options)
    if (output.exitCode === 0) return output
    throw new CommandFailed(this.name, command, output)
  }

  attempt({ argv }: Command, { stdin }: RunOptions = {}): Promise<Output> {
    const [program = '', ...words] = argv.map((word) => (word === HOME ? this.#disk.path : word))
    const input = typeof stdin === 'object' && 'file' in stdin ? readFileSync(stdin.file) : stdin
    const { stdout, stderr, status } = spawnSync(program, words, { input, encoding: 'utf8' })
    return Promise.resolve({ stdout, stderr, exitCode: status })
  }

  hold(): Promise<never> {
    return Promise.reject(new Error('nothing is held here'))
  }

  close(): void {}
}

/** Makes a release of one program that cannot be compressed. */
function releaseOf(name: string): Release {
  const folder = newPath(name)
  mkdirSync(folder)
  writeFileSync(path.join(folder, 'program'), randomBytes(PROGRAM_MIB * MiB))
  const sums = execFileSync('sha256sum', ['program'], { cwd: folder, encoding: 'utf8' })
  writeFileSync(path.join(folder, 'SHA256SUMS'), sums)
  const file = `${folder}.tar.gz`
  execFileSync('tar', ['-C', folder, '-czf', file, '.'])
  const sha256 = execFileSync('sha256sum', [file], { encoding: 'utf8' }).split(' ')[0]!
  const sizeBytes = readFileSync(file).length
  return {
    id: idOfSums(parseSums(sums)),
    sha256,
    file,
    sizeBytes,
    unpackedBytes: PROGRAM_MIB * MiB,
    architecture: 'x64',
  }
}

await describeWith(tmpfsDisks, 'a disk that fills', ({ kind }) => {
  let disk: SmallDisk
  let node: Node

  beforeEach(async () => {
    const folder = newPath('host')
    mkdirSync(folder)
    disk = await mountDisk({ kind, folder, sizeMiB: DISK_MIB })
    const inventory = {
      id: 1,
      name: 'b-1',
      sshHost: 'b',
      sshPort: 22,
      sshUser: 'u',
      address: 'b',
      hostKeys: [],
    }
    node = { inventory, host: new HostWithDisk(disk) }
  })

  afterEach(() => disk.unmount())

  const put = async (release: Release, meanwhile: () => Promise<void> = async () => {}): Promise<void> => {
    const pending = await lookAtRelease(node, release, { report: () => {} })
    await meanwhile()
    for (const { carryOut } of pending) await carryOut()
  }

  const inUse = (): string => path.basename(readlinkSync(path.join(disk.path, 'current')))

  test.each([
    ['a release arrives', PROGRAM_MIB - 2],
    ['a release is unpacked', PROGRAM_MIB + 2],
  ])(
    'while %s is reported with a remedy, and the next run succeeds',
    async (_, leftMiB) => {
      const first = releaseOf('one')
      await put(first)
      const next = releaseOf('two')
      const fill = (): Promise<void> => disk.takeUp(Math.floor(disk.usableBytes / MiB) - leftMiB)
      await expect(put(next, fill)).rejects.toThrow(
        /^node 1 \(b-1\): the file system of \/home\/kafka\/kafka became full while release \w{16} was sent there\. .*free 72 MiB, and run this again\.$/,
      )
      expect([inUse(), readdirSync(path.join(disk.path, 'releases'))]).toEqual([first.id, [first.id]])
      expect(disk.usableBytes).toBeGreaterThanOrEqual(leftMiB * MiB)
      disk.giveBack()
      await put(next)
      expect(inUse()).toBe(next.id)
    },
    120_000,
  )

  test('leaves a settings file as it was, without a temporary file beside it', async () => {
    const file = path.join(disk.path, 'server.properties')
    const put = (text: string): Promise<Output> =>
      node.host.run(putFile(file, { owner: 'root:root', mode: '0640' }), { stdin: text })
    await put('node.id=1\n')
    await disk.takeUp(Math.floor(disk.usableBytes / MiB))
    await expect(put('#'.repeat(2 * MiB))).rejects.toThrow(
      /^node 1 \(b-1\): .*new.* failed[\s\S]*A file system there is full\. Find it with df -h, free some space, and run this again\.$/,
    )
    expect([readFileSync(file, 'utf8'), readdirSync(disk.path).toSorted()]).toEqual([
      'node.id=1\n',
      ['ballast', 'server.properties'],
    ])
  }, 120_000)
})
