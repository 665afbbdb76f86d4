/** Encrypted data volumes on a virtual machine. Containers cannot show what a boot does with devices. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { destroyHosts } from '../../provision/apply/destroy-hosts.ts'
import { KEY_FILE, MAPPED_DEVICE, whyLocked } from '../../provision/commands/encryption.ts'
import { mountUnitOf } from '../../provision/commands/data-disks.ts'
import { BROKER_UNIT, LOG_FOLDER } from '../../provision/commands/host-layout.ts'
import type { Node } from '../../provision/hosts/node.ts'
import { silentProgress } from '../../provision/operator/progress.ts'
import type { Pending } from '../../provision/plan/difference.ts'
import { render } from '../../provision/plan/render.ts'
import { unitTemplates } from '../../provision/release/unit-templates.ts'
import type { Host } from '../../provision/ssh/host.ts'
import { lookAtDevice } from '../../provision/steps/device.ts'
import { ENCRYPTION_PAGE, encryptionOf, lookForErasure } from '../../provision/steps/encryption.ts'
import { lookForLeavingDisks } from '../../provision/steps/leaving-disks.ts'
import { lookAtKernel } from '../../provision/steps/kernel.ts'
import { RecoveryKeys } from '../../provision/steps/recovery-keys.ts'
import { lookAtUser } from '../../provision/steps/user.ts'
import { carryOut, ensure } from '../provision/steps/carry-out.ts'
import { etcd, type EtcdProgram } from '../setup/etcd.ts'
import { guestImage, type GuestImage } from '../setup/guest-image.ts'
import { GUEST_DEVICE, Guest } from '../support/guest.ts'
import { both, describeWith } from '../support/requires.ts'
import { isSoak } from '../support/soak.ts'
import { tempFolder } from '../support/temp-folder.ts'

const newPath = tempFolder()

/** The commands of a section of the manual. */
function documented(heading: string): string {
  const page = readFileSync(path.resolve(import.meta.dirname, '../..', ENCRYPTION_PAGE), 'utf8')
  return /```sh\n([^`]+)```/.exec(page.split(`## ${heading}\n`)[1]!)![1]!
}

/** Looks, and makes changes until the run dies after `commands` commands. Returns whether it died. */
async function diesAfter(
  commands: number,
  { host, inventory }: Node,
  look: (node: Node) => Promise<readonly Pending[]>,
): Promise<boolean> {
  const death = new Error('killed')
  let left = Infinity
  const dying: Host = {
    name: host.name,
    run: (...asked) => ((left -= 1) < 0 ? Promise.reject(death) : host.run(...asked)),
    attempt: (...asked) => host.attempt(...asked),
    hold: (...asked) => host.hold(...asked),
    close: () => {},
  }
  const pending = await look({ inventory, host: dying })
  left = commands
  await carryOut(pending).catch((error: unknown) => {
    if (error !== death) throw error
  })
  return left < 0
}

const RECORD = 'a record that nobody else may read'
const AFTER_BOOT = 'systemctl is-system-running --wait > /dev/null || true'

/** The tests build on each other, in this order. The guest boots four times. */
function onGuest(image: GuestImage): void {
  const TIMEOUT_MS = 900_000
  const WRITE = `echo ${RECORD} > ${LOG_FOLDER}/record; sync ${LOG_FOLDER}/record`
  const READ = `cat ${LOG_FOLDER}/record || journalctl --boot --priority=warning`
  const READ_AHEAD = `lsblk -dno RA ${MAPPED_DEVICE}`
  let guest: Guest

  const isReadable = (): boolean => readFileSync(guest.volumeFile).includes(RECORD)
  const look = (node = guest.node) => lookAtDevice(node, guest.file)
  const destroy = (deleteData: boolean) =>
    destroyHosts(guest.target, { progress: silentProgress, deleteData, confirm: async () => true })
  const recoveryFile = async (): Promise<string> =>
    new RecoveryKeys(guest.file).fileOf(await guest.run('cryptsetup luksUUID $DEVICE'))

  /** Installs the broker's unit with its real dependencies. In place of a broker, root notes each start in the log folder. */
  async function installBrokerUnit(): Promise<void> {
    const [head] = unitTemplates()[BROKER_UNIT].split('[Service]')
    const unit = render(BROKER_UNIT, head!, {
      nodeId: 1,
      cluster: 'guest',
      mountUnit: mountUnitOf(LOG_FOLDER),
      dataMount: LOG_FOLDER,
    })
    const rest = `[Service]\nType=oneshot\nExecStart=touch ${LOG_FOLDER}/started\n[Install]\nWantedBy=multi-user.target\n`
    await guest.run(
      `cat > /etc/systemd/system/${BROKER_UNIT}; systemctl enable --no-reload broker; sync`,
      unit + rest,
    )
  }

  beforeAll(async () => {
    guest = await Guest.make(image, newPath('guest'))
    await guest.boot()
    await carryOut(await lookAtUser(guest.node, false))
    await carryOut((await lookAtKernel(guest.node)).pending)
    await installBrokerUnit()
  }, TIMEOUT_MS)

  afterAll(() => guest.cutPower())

  test(
    'a plain volume shows its records, and stays plain until the operator empties it',
    async () => {
      await ensure({ ...guest.node, inventory: { ...guest.node.inventory, encrypt: false } }, guest.file)
      await guest.run(WRITE)
      expect(isReadable()).toBe(true)
      expect(await look()).toEqual({ pending: [], remarks: [expect.stringContaining('is not encrypted. ')] })
      await guest.run(documented('Encrypt a volume that is in use'))
      expect(isReadable()).toBe(false)
    },
    TIMEOUT_MS,
  )

  test(
    'runs that die after each command encrypt the volume, and the raw device shows no record',
    async () => {
      const died: boolean[] = []
      // The second run starts again with the empty volume of the first, so it needs two commands to get further.
      for (const commands of [1, 2, 1, 1, 1, 1, 1])
        died.push(await diesAfter(commands, guest.node, async (node) => (await look(node)).pending))
      expect(died).toEqual([true, true, true, true, true, true, false])
      expect(await look()).toEqual({ pending: [], remarks: [] })
      expect(await guest.run(`${WRITE}; stat -c '%U %a' ${KEY_FILE}`)).toBe('root 400')
      expect(isReadable()).toBe(false)
      expect(await guest.run(READ_AHEAD)).toBe('512')
      expect(await guest.run('journalctl --all')).not.toContain(readFileSync(await recoveryFile(), 'utf8'))
    },
    TIMEOUT_MS,
  )

  test(
    'the boot after a power cut opens and mounts the volume before the broker starts',
    async () => {
      await guest.boot()
      expect(await guest.run(`${AFTER_BOOT}; ls ${LOG_FOLDER}; ${READ}`)).toBe(`record\nstarted\n${RECORD}`)
      expect(await guest.run(READ_AHEAD)).toBe('512')
      expect(await look()).toEqual({ pending: [], remarks: [] })
    },
    TIMEOUT_MS,
  )

  test(
    'the volume grows while it is mounted',
    async () => {
      await guest.growVolume(128)
      for (const pending of (await look()).pending) await pending.carryOut()
      expect((await look()).pending).toEqual([])
      expect(Number(await guest.run(`findmnt -bno SIZE ${LOG_FOLDER}`))).toBeGreaterThan(90 * 2 ** 20)
    },
    TIMEOUT_MS,
  )

  test(
    'the operator replaces the recovery key',
    async () => {
      const key = await guest.run(documented('Replace a recovery key'))
      expect((await look()).remarks).toEqual([expect.stringContaining('does not fit')])
      writeFileSync(await recoveryFile(), `${key}\n`)
      expect(await look()).toEqual({ pending: [], remarks: [] })
    },
    TIMEOUT_MS,
  )

  test(
    'without the volume the host boots, and the broker does not start',
    async () => {
      await guest.boot({ withVolume: false })
      expect(await guest.run(`${AFTER_BOOT}; systemctl status broker || true`)).toContain(
        `AssertPathIsMountPoint=${LOG_FOLDER} was not met`,
      )
      expect(await guest.run(`stat -c '%U %a' ${LOG_FOLDER}; ls -A ${LOG_FOLDER}`)).toBe('root 555')
      expect(whyLocked(await encryptionOf(guest.node))).toBe('missing')
    },
    TIMEOUT_MS,
  )

  test(
    'with a damaged key nothing waits for a passphrase, and the next run mends the key',
    async () => {
      await guest.run(`echo damaged > ${KEY_FILE}`)
      await guest.attachVolume()
      await expect(guest.run('systemctl start broker')).rejects.toThrow('Assertion failed')
      expect(whyLocked(await encryptionOf(guest.node))).toBe('key')
      await ensure(guest.node, guest.file)
      expect(await guest.run(`systemctl start broker; ${READ}`)).toBe(RECORD)
    },
    TIMEOUT_MS,
  )

  test(
    'destroy keeps the volume and its key',
    async () => {
      expect((await destroy(false)).left).toEqual([expect.stringContaining(KEY_FILE)])
      expect(await look()).toEqual({ pending: [], remarks: [] })
    },
    TIMEOUT_MS,
  )

  test(
    'a new machine opens the volume only with the recovery key',
    async () => {
      const file = await recoveryFile()
      await guest.replaceMachine()
      await guest.boot()
      await carryOut(await lookAtUser(guest.node, false))
      renameSync(file, `${file}.copy`)
      await expect(look()).rejects.toThrow(`${file} is missing`)
      renameSync(`${file}.copy`, file)
      await guest.run(documented('Move a volume to a new machine'), readFileSync(file, 'utf8'))
      expect((await look()).pending).toHaveLength(3)
      await guest.run(`umount ${LOG_FOLDER}; cryptsetup close ${MAPPED_DEVICE}`)
      expect(await ensure(guest.node, guest.file)).toHaveLength(5)
      expect(await guest.run(READ)).toBe(RECORD)
    },
    TIMEOUT_MS,
  )

  test(
    'destroy --delete-data leaves a blank device and no key',
    async () => {
      expect((await destroy(true)).changes.map(({ what }) => what)).toContain(`erased ${GUEST_DEVICE}`)
      const traces =
        'blkid -p $DEVICE || true; grep -h brokerkit /etc/fstab /etc/crypttab || true; ls /etc/cryptsetup-keys.d'
      expect(await guest.run(`${traces}; ls /dev/mapper`)).toBe('control')
    },
    TIMEOUT_MS,
  )

  test(
    'the device is encrypted again in one run, and the next destroy completes a killed one',
    async () => {
      await carryOut(await lookAtUser(guest.node, false))
      expect(await ensure(guest.node, guest.file)).toHaveLength(5)
      await guest.run(`umount ${LOG_FOLDER}`)
      expect(await diesAfter(2, guest.node, lookForErasure)).toBe(true)
      await destroy(true)
      expect(await encryptionOf(guest.node)).toEqual({ lacks: [] })
    },
    TIMEOUT_MS,
  )

  test(
    'a second disk gets a volume and a recovery key of its own, keeps its place, and leaves alone',
    async () => {
      const second = await guest.run(
        'truncate -s 48M /root/second; modprobe loop; losetup --find --show /root/second',
      )
      const having = (...dataDevices: string[]): Node => ({
        ...guest.node,
        inventory: { ...guest.node.inventory, dataDevices },
      })
      const both = having(GUEST_DEVICE, second)
      const open = (): Promise<string> =>
        guest.run('cut -d " " -f 1 /etc/crypttab | xargs; ls /dev/mapper | xargs')
      await carryOut(await lookAtUser(guest.node, false))
      await ensure(both, guest.file)
      expect(await look(both)).toEqual({ pending: [], remarks: [] })
      expect(await open()).toBe('brokerkit_logs brokerkit_logs2\nbrokerkit_logs brokerkit_logs2 control')
      await expect(look(having(second, GUEST_DEVICE))).rejects.toThrow(`${second} is disk 2`)
      await carryOut(await lookForLeavingDisks(guest.node))
      expect(await open()).toBe('brokerkit_logs\nbrokerkit_logs control')
      expect(await ensure(both, guest.file)).toHaveLength(4)
      await guest.run(`umount ${LOG_FOLDER} ${LOG_FOLDER}2`)
      expect(await carryOut(await lookForErasure(both))).toContain(`erased ${second}`)
      expect(await open()).toBe('control')
    },
    TIMEOUT_MS,
  )
}

/** QEMU's default processor has no instruction for checksums, so this also tests a broker without it. */
function withBroker([image, { path: etcdFile }]: readonly [GuestImage, EtcdProgram]): void {
  let guest: Guest

  const tool = (line: string, stdin = ''): Promise<string> =>
    guest.run(`runuser --login kafka --command '${line} --topic secrets'`, stdin)

  afterAll(() => guest.cutPower())

  test('a provisioned broker keeps a record through a power cut, and the raw device does not show it', async () => {
    const keys = {
      accept: ['os', 'cores', 'memory', 'disk'],
      quorum: { etcd: { file: etcdFile } },
    }
    guest = await Guest.make(image, newPath('guest'), { memoryMiB: 1536, volumeMiB: 1024, keys })
    await guest.boot()
    await guest.provision()
    await tool('kafka-topics --create')
    await tool('kafka-console-producer --sync', `${RECORD}\n`)
    expect(await guest.run(`grep -rl '${RECORD}' ${LOG_FOLDER}`)).toMatch(/secrets-0\/0+\.log$/)
    expect(await guest.run('cat /home/kafka/kafka/kafka.log')).toContain('checksums are slow')
    await guest.boot()
    expect(readFileSync(guest.volumeFile).includes(RECORD)).toBe(false)
    await guest.run(AFTER_BOOT)
    expect(await tool('kafka-console-consumer --partition 0 --offset earliest --max-messages 1')).toBe(RECORD)
  }, 3_600_000)
}

await describeWith(guestImage, 'on a virtual machine', onGuest)
if (isSoak) await describeWith(both(guestImage, etcd), 'with a broker on a virtual machine', withBroker)
