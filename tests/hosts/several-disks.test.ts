/** One of three hosts gets more disks, and loses them again, as docs/runbooks/disks.md says. The tests build on each other. */
import { destroyHosts } from '../../provision/apply/destroy-hosts.ts'
import { BROKER_UNIT, CONFIG_FILES, SECURE_MARK } from '../../provision/commands/host-layout.ts'
import { rebalance } from '../../provision/verbs/rebalance.ts'
import { stop } from '../../provision/verbs/stop.ts'
import { hostsStatus } from '../../provision/watch/status.ts'
import { ext4Disks } from '../setup/small-disks.ts'
import { both, describeWith } from '../support/requires.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

/** More than preflight requires. The files are sparse. */
const VOLUME_MIB = 12 * 1024
const LOGS = '/home/kafka/logs'

await describeWith(both(hostsWithEtcd, ext4Disks), 'several disks on a host', ([needed]) => {
  const used = useHosts(needed, {
    secure: true,
    records: 500,
    volumes: new Map([[3, VOLUME_MIB]]),
    furtherVolumes: 2,
  })
  const onHost = (text: string): Promise<string> => used.trial.onHost(3, text)
  const mounts = (): Promise<string> => onHost(`findmnt -nro TARGET | grep ^${LOGS} | sort | xargs`)

  /** Writes these of the host's three disks into cluster.yaml. */
  function name(...disks: readonly (number | 'none')[]): void {
    const { trial } = used
    const all = [trial.host(3).volume!, ...trial.host(3).furtherVolumes]
    const own = { dataDevices: disks.map((disk) => (disk === 'none' ? disk : all[disk - 1])), encrypt: false }
    const nodes = trial.hosts.map(({ id, address, hostKey }) => ({
      id,
      address,
      hostKeys: [hostKey],
      ...(id === 3 && own),
    }))
    trial.keys = { ...trial.keys, nodes }
  }

  async function expectWell(): Promise<void> {
    await used.trial.waitUntilHealthy()
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
  }

  test('a running node gets two more disks with one restart, and new partitions go there', async () => {
    await onHost(`systemctl stop broker; mv ${LOGS} ${LOGS}.before`)
    name(1)
    await used.trial.provision()
    name(1, 2, 3)
    expect((await used.trial.provision()).restarted).toEqual([{ node: 3, unit: BROKER_UNIT }])
    await used.client.createTopic('orders', { partitions: 6, replicationFactor: 3 })
    await used.client.waitForIsr('orders', 3)
    const { nodes } = await used.trial.waitUntilHealthy()
    expect(nodes[2]!.disks!.map(({ folder, flaw, replicas }) => [folder, flaw, replicas > 0])).toEqual(
      ['', 2, 3].map((place) => [`${LOGS}${place}`, null, true]),
    )
  })

  test('another order is refused', async () => {
    name(1, 3, 2)
    await expect(used.trial.provision()).rejects.toThrow(
      `is disk 3 (${LOGS}3), but the list has it at position 2`,
    )
  })

  test('a disk leaves once rebalance has emptied it, while a client writes', async () => {
    name(1, 'none', 3)
    await expect(used.trial.provision()).rejects.toThrow(`rebalance --empty-disk ${LOGS}2 --node 3`)
    used.ledger.startWriting()
    await rebalance.perform(used.trial.place(), { emptyDisk: `${LOGS}2`, node: 3, yes: true })
    await used.trial.provision()
    await used.ledger.stopWriting()
    expect(used.ledger.failures).toEqual([])
    expect(await mounts()).toBe(`${LOGS} ${LOGS}3`)
    expect(await onHost(`grep -c logs2 /etc/fstab`)).toBe('0')
    await expectWell()
  })

  test('status names a dead disk, and the node gets well without it', async () => {
    // EXT4_IOC_SHUTDOWN: from now on, the file system answers with I/O errors.
    await onHost(
      `perl -e 'open(my $f, "<", "${LOGS}3") or die; ioctl($f, 0x8004587d, my $how = pack("L", 2)) or die $!'`,
    )
    const { problems } = await hostsStatus(used.trial.target())
    expect(problems.join('\n')).toContain(`the disk of ${LOGS}3 on node 3 is`)
    name(1)
    await expect(used.trial.provision()).rejects.toThrow(`sudo umount ${LOGS}3`)
    await stop.perform(used.trial.place(), { node: 3 })
    await onHost(`umount ${LOGS}3`)
    await used.trial.provision()
    expect(await onHost(`ls -d ${LOGS}/orders-* | wc -l`)).toBe('6')
    await expectWell()
  })

  test('a broker does not start in plain text beside secure records, and the journal says so', async () => {
    await onHost(
      `sed -i /^inter.broker.listener.name=/d ${CONFIG_FILES[BROKER_UNIT]}; systemctl restart kafka`,
    )
    await used.trial.waitForUnit(3, 'broker', 'failed')
    for (const command of ['journalctl -u kafka', 'systemctl status --full kafka']) {
      const says = async (): Promise<boolean> =>
        (await onHost(`${command} --no-pager`)).includes(`${SECURE_MARK} marks the records`)
      await waitUntil(says, `${command} shows the reason`)
    }
    name(1, 2)
    expect((await used.trial.provision()).started).toEqual([{ node: 3, unit: BROKER_UNIT }])
    await expectWell()
  })

  test('destroy keeps every disk, and with --delete-data empties and unmounts each', async () => {
    const destroy = (deleteData: boolean): ReturnType<typeof destroyHosts> =>
      destroyHosts(used.trial.target(), { ...used.trial.place(), deleteData, confirm: async () => true })
    expect((await destroy(false)).left.at(-1)).toContain(`${LOGS}, ${LOGS}2`)
    await destroy(true)
    expect(await mounts()).toBe('')
    expect(await onHost(`grep -c ${LOGS} /etc/fstab`)).toBe('0')
  })
})
