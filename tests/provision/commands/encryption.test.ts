/** The commands that need no dm-crypt, with the real cryptsetup on a loop device. steps/encryption.test.ts runs the others. */
import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { LABEL, makeFileSystem } from '../../../provision/commands/device.ts'
import * as luks from '../../../provision/commands/encryption.ts'
import { command, type Command } from '../../../provision/commands/shell.ts'
import { RecoveryKeys } from '../../../provision/steps/recovery-keys.ts'
import { cryptsetup } from '../../setup/cryptsetup.ts'
import { ext4Disks } from '../../setup/small-disks.ts'
import { LoopDevice } from '../../support/loop-device.ts'
import { both, describeWith } from '../../support/requires.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const TIMEOUT_MS = 60_000
const newPath = tempFolder()

const run = async ({ argv }: Command, input = ''): Promise<string> => {
  const { failed, stdout, stderr } = await execa(argv[0]!, argv.slice(1), { input, reject: false })
  // The error of execa would quote the script, and so match every message in it.
  if (failed) throw new Error(stderr)
  return stdout
}

test('crypttab gets one line for the volume, and keeps its other lines', async () => {
  const [table, others] = [newPath('crypttab'), '# brokerkit_logs\nswap /dev/sdc /dev/urandom swap']
  writeFileSync(table, others)
  await run(luks.openAtBoot('0a', table))
  await run(luks.openAtBoot('0b', table))
  expect(readFileSync(table, 'utf8')).toBe(`${others}\n${luks.crypttabLine('0b')}\n`)
  const { atBoot } = luks.parseEncryption(await run(luks.lookAtEncryption(undefined, newPath('key'), table)))
  expect(atBoot).toBe(luks.crypttabLine('0b'))
  await run(luks.openAtBoot(undefined, table))
  expect(readFileSync(table, 'utf8')).toBe(`${others}\n`)
})

test('the look reports a host without cryptsetup', async () => {
  const { argv } = luks.lookAtEncryption(undefined, newPath('key'), newPath('crypttab'))
  const { stdout } = await execa('/bin/sh', argv.slice(1), { env: { PATH: newPath('no-programs') } })
  expect(luks.parseEncryption(stdout).lacks).toContain('cryptsetup')
})

await describeWith(both(ext4Disks, cryptsetup), 'a device', () => {
  const uuid = randomUUID()
  let device: LoopDevice
  let key: string
  let otherKey: string

  const look = async (keyFile = newPath('key')): Promise<luks.FoundEncryption> =>
    luks.parseEncryption(await run(luks.lookAtEncryption(device.path, keyFile, newPath('crypttab'))))
  const makeVolume = async (label: string): Promise<void> => {
    await run(luks.makeVolume(device.path, uuid), key)
    await run(command('cryptsetup', 'config', '--label', label, device.path))
  }

  beforeEach(async () => {
    const folder = newPath('device')
    mkdirSync(folder)
    device = await LoopDevice.attach(folder, 20)
    const keys = new RecoveryKeys({ name: 'b', path: path.join(folder, 'cluster.yaml') })
    key = await keys.make(uuid)
    otherKey = await keys.make(randomUUID())
  }, TIMEOUT_MS)

  afterEach(() => device.detach())

  test(
    'is encrypted only with a whole key, and again as long as its volume is empty',
    async () => {
      await expect(run(luks.makeVolume(device.path, uuid), key.slice(0, 20))).rejects.toThrow(
        'did not arrive whole',
      )
      expect((await look()).volume).toBeUndefined()
      await run(luks.makeVolume(device.path, randomUUID()), otherKey)
      await run(luks.makeVolume(device.path, uuid), key)
      expect((await look()).volume).toEqual({ uuid, isEmpty: true })
      expect(await run(luks.tryRecoveryKey(device.path), key)).toBe('fits')
      expect(await run(luks.tryRecoveryKey(device.path), otherKey)).toBe('')
    },
    TIMEOUT_MS,
  )

  test(
    'that crypttab opens as a second disk is known as that disk, and its line leaves alone',
    async () => {
      const [table, second] = [newPath('crypttab'), luks.mappingOf('/home/kafka/logs2')]
      const lookAs = async (mapping: string): Promise<luks.FoundEncryption> =>
        luks.parseEncryption(await run(luks.lookAtEncryption(device.path, newPath('key'), table, mapping)))
      await makeVolume(LABEL)
      await run(luks.openAtBoot('0a', table))
      await run(luks.openAtBoot(uuid, table, second))
      expect(await lookAs(luks.MAPPING)).toMatchObject({
        atBoot: luks.crypttabLine('0a'),
        elsewhere: '/home/kafka/logs2',
      })
      const own = await lookAs(second)
      expect([luks.isHostsVolume(own), own.elsewhere]).toEqual([true, undefined])
      await run(luks.openAtBoot(undefined, table, second))
      expect(readFileSync(table, 'utf8')).toBe(`${luks.crypttabLine('0a')}\n`)
    },
    TIMEOUT_MS,
  )

  test.each([
    ['a plain file system', () => run(makeFileSystem(device.path)), undefined],
    ['a foreign LUKS volume', () => makeVolume('theirs'), undefined],
    ['a finished volume', () => makeVolume(LABEL), { uuid, isEmpty: false }],
  ])(
    'with %s is never formatted',
    async (_, fill, volume) => {
      await fill()
      const before = readFileSync(device.path)
      expect((await look()).volume).toEqual(volume)
      await expect(run(luks.makeVolume(device.path, uuid), key)).rejects.toThrow('is not empty')
      await expect(run(luks.finishVolume(device.path, uuid), key)).rejects.toThrow(
        /is not (empty|the volume)/,
      )
      await expect(run(luks.eraseVolume(device.path, randomUUID()))).rejects.toThrow('is not the volume')
      expect(readFileSync(device.path).equals(before)).toBe(true)
    },
    TIMEOUT_MS,
  )

  test(
    "takes a new host's key in place of the old one, but only with the recovery key",
    async () => {
      const [former, present] = [newPath('former/key'), newPath('present/key')]
      await makeVolume(LABEL)
      await run(luks.addHostKey(device.path, former), key)
      await expect(run(luks.addHostKey(device.path, present), otherKey)).rejects.toThrow('No key available')
      expect((await look(former)).key).toEqual({ ...luks.KEY_ACCESS, fits: true })
      await run(luks.addHostKey(device.path, present), key)
      expect([(await look(former)).key?.fits, (await look(present)).key?.fits]).toEqual([false, true])
      expect(await run(luks.tryRecoveryKey(device.path), key)).toBe('fits')
    },
    TIMEOUT_MS,
  )

  test(
    'that is erased has no key slots and is blank',
    async () => {
      await makeVolume(LABEL)
      await run(luks.eraseVolume(device.path, uuid))
      expect(readFileSync(device.path).includes('"keyslots":{}')).toBe(true)
      expect(await run(command('wipefs', device.path))).toBe('')
    },
    TIMEOUT_MS,
  )
})
