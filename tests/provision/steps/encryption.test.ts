/** What the step decides, on scripted hosts. platforms/dm-crypt.test.ts runs it on a virtual machine. */
import { existsSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { parseClusterFile, type ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { KEY_FILE, MAPPED_DEVICE, crypttabLine, whyLocked } from '../../../provision/commands/encryption.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { lookAtDevice } from '../../../provision/steps/device.ts'
import { encryptionOf, lookForErasure } from '../../../provision/steps/encryption.ts'
import { RecoveryKeys } from '../../../provision/steps/recovery-keys.ts'
import { afterRefusalInCi } from '../../support/in-ci.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { carryOut, ensure } from './carry-out.ts'

const newPath = tempFolder()

describe('on a scripted host', () => {
  const BLANK = 'device /dev/sdb\n'
  const PLAIN = `${BLANK}fileSystem ext4\nuuid 0a\nmounted /dev/sdb\natBoot UUID=0a nofail\n`
  const LUKS = `${BLANK}fileSystem crypto_LUKS\nuuid 0a\n`
  const MOUNTED = `${LUKS}mounted /dev/dm-0\natBoot ${MAPPED_DEVICE} nofail\n`
  const OURS = 'label brokerkit-logs\nuuid 0a\n'
  const CLOSED = `${OURS}key root:root 0400\nkeyFits yes\natBoot ${crypttabLine('0a')}\n`
  const OPEN = `${CLOSED}opened /dev/dm-0\n`
  let file: ClusterFile
  let keys: RecoveryKeys

  beforeEach(() => {
    file = parseClusterFile(
      '{ name: b, nodes: [{ id: 1, address: 10.0.1.11 }] }',
      path.join(newPath('b'), 'cluster.yaml'),
    )
    keys = new RecoveryKeys(file)
  })

  function nodeWith(
    device: string,
    encryption: string,
    { tried = 'fits', ...request }: { tried?: string; encrypt?: boolean } = {},
  ): Node & { host: ScriptedHost } {
    const host = new ScriptedHost([
      [/if ! real=/, device],
      [/# look at the volume/, encryption],
      [/echo fits/, tried],
    ])
    const ssh = { sshHost: '10.0.1.11', sshPort: 22, sshUser: 'ubuntu', hostKeys: [] }
    return {
      host,
      inventory: { id: 1, name: 'b-1', address: '10.0.1.11', ...ssh, dataDevice: '/dev/sdb', ...request },
    }
  }

  test.each([
    ['a blank device', BLANK, ''],
    ['the empty volume of a killed run', LUKS, OURS.replace('logs', 'empty')],
  ])('%s is encrypted, and the recovery key travels by stdin only', async (_, device, encryption) => {
    const node = nodeWith(device, encryption)
    const { pending } = await lookAtDevice(node, file)
    expect(existsSync(keys.folder)).toBe(false)
    expect(await carryOut(pending)).toEqual([
      `encrypted /dev/sdb; keep a copy of its recovery key in ${keys.folder}`,
      'opens /dev/sdb at boot',
      'opened /dev/sdb',
      'mounts /dev/sdb on /home/kafka/logs at boot',
      'mounted /dev/sdb on /home/kafka/logs',
    ])
    const uuid = node.host.ran
      .find((text) => text.includes('luksFormat'))!
      .split(' ')
      .at(-1)!
    const key = readFileSync(keys.fileOf(uuid), 'utf8')
    expect(new Set(node.host.sent)).toEqual(new Set([key]))
    expect(JSON.stringify([node.host.ran, pending])).not.toContain(key)
    expect(statSync(keys.fileOf(uuid)).mode & 0o777).toBe(0o600)
    expect(readdirSync(keys.folder)).toContain('.gitignore')
  })

  test('in CI, a volume is encrypted only if the job keeps its recovery key', async () => {
    const node = nodeWith(BLANK, '')
    const isFormatted = (): boolean => node.host.ran.some((text) => text.includes('luksFormat'))
    await afterRefusalInCi(
      () => ensure(node, file),
      () => expect([existsSync(keys.folder), isFormatted()]).toEqual([false, false]),
    )
    expect([existsSync(keys.folder), isFormatted()]).toEqual([true, true])
  })

  test('nothing is formatted if the recovery key cannot be stored', async () => {
    mkdirSync(path.dirname(keys.folder), { recursive: true })
    writeFileSync(keys.folder, '')
    const node = nodeWith(BLANK, '')
    await expect(ensure(node, file)).rejects.toThrow('so the volume was not formatted')
    expect(node.host.ran).toHaveLength(2)
  })

  test.each([
    [
      'a host without cryptsetup',
      BLANK,
      'lacks cryptsetup',
      /lacks the package cryptsetup.*"encrypt: false"/,
    ],
    [
      'a host without dm-crypt',
      BLANK,
      'lacks  dm-crypt',
      /lacks the kernel module dm-crypt.*"encrypt: false"/,
    ],
    [
      'a moved volume without cryptsetup',
      LUKS,
      `${OURS}lacks cryptsetup`,
      /is encrypted, and the host lacks/,
    ],
    ['a foreign LUKS volume', LUKS, '', /a LUKS volume that brokerkit did not make/],
    ['a volume without any key', LUKS, OURS, /recovery-keys\/0a.key is missing/],
    ['a plain volume that must be encrypted', PLAIN, '', /holds ext4 without encryption/],
    ['a blank device while the old volume is mounted', `${BLANK}mounted /dev/dm-0`, '', /dm-0 is mounted on/],
  ])('the look refuses %s', async (_, device, encryption, message) => {
    await expect(lookAtDevice(nodeWith(device, encryption, { encrypt: true }), file)).rejects.toThrow(message)
  })

  test('a moved volume gets the key of its new host, by a recovery key that an editor has saved', async () => {
    const key = await keys.make('0a')
    writeFileSync(keys.fileOf('0a'), `\uFEFF${key}\r\n`, 'utf16le')
    await expect(lookAtDevice(nodeWith(LUKS, OURS, { tried: '' }), file)).rejects.toThrow(
      '0a.key does not fit',
    )
    const node = nodeWith(LUKS, OURS, { encrypt: false })
    expect(await ensure(node, file)).toContain("used the recovery key of /dev/sdb to add this host's key")
    expect(node.host.sent).toEqual([key, key])
    expect(node.host.ran.join('\n')).not.toMatch(/mkfs|luksFormat|wipefs/)
  })

  test.each([
    [
      'a plain volume',
      PLAIN,
      'lacks cryptsetup',
      'is not encrypted, and the host lacks the package cryptsetup',
    ],
    ['an open volume without its recovery key', MOUNTED, OPEN, '0a.key is missing'],
  ])('%s stays as it is, with a remark', async (_, device, encryption, remark) => {
    expect(await lookAtDevice(nodeWith(device, encryption), file)).toEqual({
      pending: [],
      remarks: [expect.stringContaining(remark)],
    })
  })

  test('a key file that others can read gets its mode back', async () => {
    expect(await ensure(nodeWith(MOUNTED, OPEN.replace('0400', '0644')), file)).toEqual([
      `set owner and mode of ${KEY_FILE}`,
    ])
  })

  test('a volume on AWS gets no LUKS and no remark', async () => {
    const onAws = parseClusterFile(
      readFileSync(path.resolve(import.meta.dirname, '../../../examples/aws.yaml'), 'utf8'),
      file.path,
    )
    const { pending, remarks } = await lookAtDevice(nodeWith(BLANK, ''), onAws)
    expect([pending[0]!.after, remarks]).toEqual(['ext4', []])
  })

  test.each([
    ['the volume in crypttab', OPEN, true],
    ['the volume of another host', OURS, false],
    ['a volume in place of the one in crypttab', OPEN.replace('uuid 0a', 'uuid 0b'), false],
  ])('destroy erases only its own volume: %s', async (_, encryption, isErased) => {
    const host = new ScriptedHost([
      [/# look at the volume/, encryption],
      [/kind=link/, 'absent'],
    ])
    const done = await carryOut(await lookForErasure({ ...nodeWith('', ''), host }))
    expect(done.includes('erased /dev/sdb')).toBe(isErased)
  })

  test.each([
    [undefined, ''],
    [undefined, OPEN],
    ['closed', CLOSED],
    ['key', CLOSED.replace('keyFits yes', '')],
    ['missing', CLOSED.replace(OURS, '')],
  ])('the reason for a locked volume is %s', async (why, encryption) => {
    expect(whyLocked(await encryptionOf(nodeWith('', encryption)))).toBe(why)
  })
})
