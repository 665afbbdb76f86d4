/**
 * The systemd units on three hosts: their sandbox, log rotation, the watchdog, reboots of one host and of all hosts, and missing
 * volumes. The tests build on each other, in this order.
 */
import { readFileSync } from 'node:fs'

import type { ClientList } from '../../common/client-list.ts'
import { hostsStatus } from '../../provision/watch/status.ts'
import { ext4Disks } from '../setup/small-disks.ts'
import { lookAtPage } from '../support/hosts-console.ts'
import { both, describeWith } from '../support/requires.ts'
import { slowTest } from '../support/slow-test.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const UNITS = ['broker.service', 'quorum.service', 'console.service'] as const
const OUTPUT = '/home/kafka/kafka/kafka.log'
/** The largest allowed exposure, in tenths. The scale of systemd-analyze ends at 10. */
const MOST_EXPOSURE = 40
const TIMEOUT_MS = 240_000
/** More than preflight requires. The file is sparse. */
const VOLUME_MIB = 16 * 1024
const STOPS = '/root/stops'
const LOGS = '/home/kafka/logs'

/** Makes the units write down the order in which they stop, until the next boot. */
function recordStops(): string {
  const record = (unit: string, when: string, what: string): string => `folder=/run/systemd/system/${unit}.d
mkdir -p "$folder"
cat > "$folder/record.conf" <<'END'
[Service]
${when}=+/bin/sh -c 'echo ${what} >> ${STOPS}'
END
`
  const broker = record('broker.service', 'ExecStopPost', 'the broker is gone')
  const quorum = record('quorum.service', 'ExecStop', 'the quorum is to stop')
  return `${broker}${quorum}systemctl daemon-reload`
}

await describeWith(both(hostsWithEtcd, ext4Disks), 'units on three hosts', ([needed]) => {
  const used = useHosts(needed, { secure: true, volumes: new Map([[3, VOLUME_MIB]]) })

  const leaderOf = async (): Promise<number> => (await used.client.partitions(TOPIC))[0]!.leader

  /** An id that the broker keeps until its next start. */
  const invocation = (id: number): Promise<string> => used.trial.property(id, 'broker', 'InvocationID')

  test.each(UNITS)('systemd-analyze rates the exposure of %s at 4 or less', async (unit) => {
    const judged = await used.trial.onHost(
      1,
      `systemd-analyze security --no-pager --threshold=${MOST_EXPOSURE} ${unit} && echo passed`,
    )
    expect(judged).toMatch(/passed$/)
  })

  test("the console runs, and its user can read neither the broker's key nor records", async () => {
    const pid = await used.trial.property(1, 'console', 'MainPID')
    const inside = `nsenter --target ${pid} --mount --setuid "$(stat -c %u /proc/${pid})" --setgid "$(stat -c %g /proc/${pid})"`
    expect(await used.trial.onHost(1, `${inside} find /home -maxdepth 3`)).toBe(
      '/home\n/home/kafka\n/home/kafka/kafka\n/home/kafka/kafka/current',
    )
    expect(await used.trial.onHost(1, `${inside} cat /etc/brokerkit-console/secrets.json 2>&1`)).toContain(
      'Permission denied',
    )
    expect(await used.trial.onHost(1, `${inside} systemctl is-active broker 2>&1`)).toBe('active')
  })

  test("the console runs with the manual's drop-in for systemd 247", async () => {
    const manual = readFileSync(`${import.meta.dirname}/../../docs/platforms.md`, 'utf8')
    await used.trial.onHost(2, /^for unit in console[^`]+/m.exec(manual)![0])
    await used.trial.onHost(2, 'systemctl daemon-reload; systemctl restart console')
    expect(await used.trial.property(2, 'console', 'UMask')).toBe('0066')
    await used.trial.waitUntilHealthy()
  })

  test('clients lists the consoles of all nodes', async () => {
    const { stdout } = await used.trial.commandLine('clients', '--internal', '--json')
    const { clients, gaps } = JSON.parse(stdout) as ClientList
    const addresses = clients.filter(({ user }) => user === 'brokerkit-console').map(({ address }) => address)
    expect([new Set(addresses), gaps]).toEqual([new Set(used.trial.hosts.map(({ address }) => address)), []])
  })

  test('ui shows three nodes', async () => {
    expect((await lookAtPage(used.trial, 1, 2, 3)).offline).toBe(0)
  })

  test('the broker continues in its output file after logrotate has truncated it', async () => {
    const before = await invocation(1)
    await used.trial.onHost(1, 'logrotate --force /etc/logrotate.d/brokerkit')
    expect(await used.trial.onHost(1, `head -n 1 ${OUTPUT}.1`)).toContain('"level"')
    await used.trial.onHost(1, 'systemctl restart broker')
    await used.trial.waitForNewLife(1, 'broker', before)
    expect(await used.trial.onHost(1, `cat ${OUTPUT}`)).toMatch(/^\{[^\0]*"stopping"/)
    expect(await used.trial.onHost(1, `stat -c '%U %a' ${OUTPUT} ${OUTPUT}.1`)).toBe('kafka 640\nkafka 640')
    await used.client.waitForIsr(TOPIC, 3, TIMEOUT_MS)
  })

  test('the watchdog restarts a hung broker, which rejoins the in-sync replicas', async () => {
    await used.ledger.write(100)
    const leader = await leaderOf()
    const before = await invocation(leader)
    used.ledger.startWriting()
    await used.trial.onHost(leader, 'systemctl kill --kill-who=main --signal=SIGSTOP broker')
    await used.trial.waitForNewLife(leader, 'broker', before)
    expect(await used.trial.onHost(leader, 'journalctl --unit=broker --no-pager')).toMatch(/Watchdog timeout/)
    await used.client.waitForIsr(TOPIC, 3, TIMEOUT_MS)
    await used.ledger.stopWriting()
    expect(used.ledger.failures).toEqual([])
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
  })

  test('a host hands over its leaderships before a reboot, and no send fails', async () => {
    const leader = await leaderOf()
    const before = await invocation(leader)
    await used.trial.onHost(leader, recordStops())
    used.ledger.startWriting()
    await used.trial.onHost(leader, 'systemctl --no-block reboot')
    await used.trial.waitForNewLife(leader, 'broker', before)
    await used.client.waitForIsr(TOPIC, 3, TIMEOUT_MS)
    await used.ledger.stopWriting()
    expect(used.ledger.failures).toEqual([])
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
    const output = await used.trial.onHost(leader, `cat ${OUTPUT}`)
    expect(output).toContain('"broker stopped"')
    expect(output).not.toContain('stopping before other brokers lead all of its partitions')
    expect(await used.trial.onHost(leader, `cat ${STOPS}`)).toBe('the broker is gone\nthe quorum is to stop')
  })

  slowTest('a reboot of all hosts at once loses no acknowledged record', async () => {
    const before = await Promise.all([1, 2, 3].map(invocation))
    used.ledger.startWriting()
    await Promise.all([1, 2, 3].map((id) => used.trial.onHost(id, 'systemctl --no-block reboot')))
    await Promise.all([1, 2, 3].map((id) => used.trial.waitForNewLife(id, 'broker', before[id - 1]!)))
    await used.client.waitForIsr(TOPIC, 3, TIMEOUT_MS)
    await used.ledger.stopWriting()
    const written = new Set(await used.client.readAll(TOPIC, 0))
    expect(used.ledger.acknowledged.filter((value) => !written.has(value))).toEqual([])
    await used.ledger.write(100)
  })

  test('provisioning mounts a volume only on an empty folder, and the broker fills it again', async () => {
    await expect(used.trial.provision({ onVolumes: true })).rejects.toThrow(
      /\/home\/kafka\/logs has files on the system's disk \(\S+\)/,
    )
    await used.trial.onHost(3, `systemctl stop broker; mv ${LOGS} /home/kafka/logs.before`)
    const { changes } = await used.trial.provision({ onVolumes: true })
    expect(changes.filter(({ step }) => step === 'device')).toHaveLength(3)
    expect(await used.trial.onHost(3, `findmnt -nro SOURCE,FSTYPE --mountpoint ${LOGS}`)).toBe(
      `${used.trial.host(3).volume} ext4`,
    )
    await used.client.waitForIsr(TOPIC, 3, TIMEOUT_MS)
  })

  test('a broker does not start without its volume, and provisioning brings both back', async () => {
    const former = await used.trial.property(3, 'quorum', 'InvocationID')
    await used.trial.onHost(3, 'systemctl --no-block reboot')
    await used.trial.waitForNewLife(3, 'quorum', former)
    await waitUntil(
      async () =>
        (await used.trial.onHost(3, 'systemctl status broker --no-pager')).includes(
          `AssertPathIsMountPoint=${LOGS} was not met`,
        ),
      'its broker has been refused',
      TIMEOUT_MS,
    )
    expect(await used.trial.property(3, 'broker', 'ActiveState')).toBe('inactive')
    const { problems } = await hostsStatus(used.trial.target({ onVolumes: true }))
    expect(problems.join('\n')).toMatch(/broker.service on node 3 refuses to start/)
    expect(await used.trial.onHost(3, `stat -c '%U %a' ${LOGS}; ls -A ${LOGS}`)).toBe('root 555')
    const { started } = await used.trial.provision({ onVolumes: true })
    expect(started).toEqual([{ node: 3, unit: 'broker.service' }])
    await used.client.waitForIsr(TOPIC, 3, TIMEOUT_MS)
    await used.ledger.write(100)
    expect(await used.trial.provision({ onVolumes: true })).toMatchObject({
      changes: [],
      started: [],
      restarted: [],
    })
  })
})
