/** The commands for data devices, run on a loop device and a mount table of this machine. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import {
  forgetMount,
  lookAtDevice,
  makeFileSystem,
  mount,
  mountAtBoot,
  parseDevice,
  unmount,
  type FoundDevice,
} from '../../../provision/commands/device.ts'
import type { Command } from '../../../provision/commands/shell.ts'
import * as steps from '../../../provision/steps/device.ts'
import { ext4Disks } from '../../setup/small-disks.ts'
import { LoopDevice } from '../../support/loop-device.ts'
import { describeWith } from '../../support/requires.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const TABLE = `# /etc/fstab: static file system information.
UUID=0a0a / ext4 defaults 0 1
#UUID=0b0b /logs ext4 defaults 0 2
`
/** Returns a master boot record with one Linux partition of 1 MiB, which begins at 1 MiB. */
function partitionTable(): Buffer {
  const sector = Buffer.alloc(512)
  sector[446 + 4] = 0x83
  sector.writeUInt32LE(2048, 446 + 8)
  sector.writeUInt32LE(2048, 446 + 12)
  sector.writeUInt16LE(0xaa55, 510)
  return sector
}

const newPath = tempFolder()

const run = async ({ argv }: Command): Promise<string> => (await execa(argv[0]!, argv.slice(1))).stdout

test('a device that does not exist is reported as missing', async () => {
  const look = lookAtDevice('/dev/disk/by-id/no-such', newPath('logs'))
  expect(parseDevice(await run(look))).toMatchObject({ device: undefined })
})

await describeWith(ext4Disks, 'a device', () => {
  let device: LoopDevice
  let logs: string
  let table: string

  const look = async (): Promise<FoundDevice> =>
    parseDevice(await run(lookAtDevice(device.path, logs, table)))

  beforeEach(async () => {
    const folder = newPath('device')
    mkdirSync(folder)
    device = await LoopDevice.attach(folder, 16)
    logs = path.join(folder, 'logs')
    table = path.join(folder, 'fstab')
    writeFileSync(table, TABLE)
  }, 60_000)

  afterEach(async () => {
    await run(unmount(logs))
    device.detach()
  }, 60_000)

  test('that is blank is formatted once, mounted by its UUID, and unmounted without traces', async () => {
    expect(await look()).toEqual({ device: device.path })
    await run(makeFileSystem(device.path))
    await expect(run(makeFileSystem(device.path))).rejects.toThrow(`${device.path} is not empty`)
    await run(mountAtBoot(device.path, logs, table))
    await run(mount(logs, { owner: 'daemon:daemon', mode: '0750' }, table))
    const { uuid, ...found } = await look()
    expect(found).toEqual({
      device: device.path,
      fileSystem: 'ext4',
      mounted: device.path,
      atBoot: { source: `UUID=${uuid}`, options: ['noatime', 'nofail', 'x-systemd.device-timeout=60s'] },
    })
    expect((await execa('stat', ['-c', '%U %a', logs])).stdout).toBe('daemon 750')
    expect((await execa('ls', ['-A', logs])).stdout).toBe('')

    await run(unmount(logs))
    expect((await execa('stat', ['-c', '%U %a', logs])).stdout).toBe('root 555')
    await run(forgetMount(logs, table))
    expect(readFileSync(table, 'utf8')).toBe(TABLE)
  }, 60_000)

  test("replaces another device's line in the mount table", async () => {
    writeFileSync(table, `${TABLE}UUID=0c0c\t${logs} xfs defaults 0 2\n`)
    await run(makeFileSystem(device.path))
    expect((await look()).atBoot).toEqual({ source: 'UUID=0c0c', options: ['defaults'] })
    await run(mountAtBoot(device.path, logs, table))
    await run(mountAtBoot(device.path, logs, table))
    const { uuid } = await look()
    expect(readFileSync(table, 'utf8')).toBe(
      `${TABLE}UUID=${uuid} ${logs} ext4 noatime,nofail,x-systemd.device-timeout=60s 0 2\n`,
    )
  }, 60_000)

  test('with partitions is formatted only after the printed wipefs', async () => {
    writeFileSync(device.path, partitionTable(), { flag: 'r+' })
    expect(await look()).toMatchObject({ fileSystem: 'partitions' })
    await expect(run(makeFileSystem(device.path))).rejects.toThrow('is not empty')
    const inventory = { id: 1, name: 'b', address: '', sshHost: '', sshPort: 22, sshUser: '', hostKeys: [] }
    const host = new ScriptedHost([[/if ! real=/, await run(lookAtDevice(device.path, logs, table))]])
    const node = { inventory: { ...inventory, dataDevice: device.path, encrypt: false }, host }
    const refusal = await steps.lookAtDevice(node, { name: 'b', path: 'cluster.yaml' }).catch(String)
    await execa('sh', ['-c', /run "sudo (.*)" on the host/.exec(refusal as string)![1]!])
    await run(makeFileSystem(device.path))
  }, 60_000)

  test('reports the files that its mount would hide', async () => {
    mkdirSync(path.join(logs, 'orders-0'), { recursive: true })
    expect(await look()).toMatchObject({ hidden: 'orders-0' })
  }, 60_000)
})
