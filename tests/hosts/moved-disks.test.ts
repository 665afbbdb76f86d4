/**
 * Disks are moved between three hosts, and files that a start needs are damaged, as in docs/runbooks/disks.md and units.md. Each
 * incident ends by typing what the last command has printed. The tests build on each other.
 */
import { mkdir, rmdir } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import type { Finding } from '../../diagnosis/finding.ts'
import { HOST_REPORT_FILE, type HostReport } from '../../diagnosis/host-report.ts'
import {
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CONFIG_FILES,
  LOG_FOLDER,
  OUTPUT_FILES,
  QUORUM_UNIT,
} from '../../provision/commands/host-layout.ts'
import { ext4Disks } from '../setup/small-disks.ts'
import { expireCertificates } from '../support/expire-certificates.ts'
import { SECURE } from '../support/provisioned-hosts.ts'
import { both, describeWith } from '../support/requires.ts'
import { commandsIn } from '../support/type-advice.ts'
import { waitUntil } from '../support/wait-until.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
/** More than preflight requires. The files are sparse. */
const VOLUME_MIB = 12 * 1024
/** cluster.yaml names the disk by its slot, so it stays the same when another disk is put there. */
const SLOT = '/dev/data-disk'
/** The systemd of a container ignores devices in fstab. */
const AT_BOOT = (device: string): string => `cat > /etc/systemd/system/slot.service <<'END'
[Unit]
Before=broker.service
[Service]
Type=oneshot
ExecStart=/bin/ln -sf ${device} ${SLOT}
ExecStart=-/bin/mount -a
[Install]
WantedBy=multi-user.target
END
systemctl enable slot`
const REGISTRY_PEM = '/etc/brokerkit-schemas/registry.pem'

await describeWith(both(hostsWithEtcd, ext4Disks), 'disks that move between hosts', ([needed]) => {
  const used = useHosts(needed, {
    bare: true,
    secure: true,
    volumes: new Map([2, 3].map((id) => [id, VOLUME_MIB])),
    furtherVolumes: 1,
  })

  async function type(line: string, exitCode = 0): Promise<string> {
    const words = line.replace('npm run provision -- ', '').split(' ')
    const { stdout, stderr, exitCode: got } = await used.trial.commandLine(...words)
    const output = `${stdout}\n${stderr}`.trim()
    if (got !== exitCode) throw new Error(`${line} exited with ${got}, not with ${exitCode}:\n${output}`)
    return output
  }

  /** The first command in the `do` line of the first finding. */
  const adviceIn = (output: string): string => /^ {2}do .*?(npm run provision -- [\w -]+)/m.exec(output)![1]!

  async function doctorFinds(kind: string, node: number): Promise<Finding> {
    const { stdout } = await used.trial.commandLine('doctor', '--json')
    const { findings } = JSON.parse(stdout) as { findings: Finding[] }
    expect(findings).toContainEqual(expect.objectContaining({ kind, node }))
    return findings.find((one) => one.kind === kind && one.node === node)!
  }

  /** What the timer leaves for the alerts. */
  async function hostFinds(node: number): Promise<string[]> {
    const check = `systemctl reset-failed brokerkit-check; systemctl restart brokerkit-check; cat ${HOST_REPORT_FILE}`
    return (JSON.parse(await used.trial.onHost(node, check)) as HostReport).findings.map(({ kind }) => kind)
  }

  /** Shuts the hosts down, puts these disks into their slots, and boots them. */
  async function boot(
    disks: ReadonlyMap<number, string>,
    whileOff = async (): Promise<void> => {},
  ): Promise<void> {
    for (const [id, disk] of disks) await used.trial.onHost(id, AT_BOOT(disk))
    await Promise.all([...disks.keys()].map((id) => used.trial.host(id).shutDown()))
    await whileOff()
    for (const [id, disk] of disks) {
      Object.assign(used.trial.host(id), { volume: disk }).furtherVolumes.length = 0
      await used.trial.host(id).powerOn()
      await used.trial.onHost(id, 'systemctl is-system-running --wait')
    }
  }

  async function expectWell(): Promise<void> {
    await used.trial.waitUntilHealthy()
    await used.ledger.write(10)
    const read = (): Promise<string[]> => used.client.readAll(TOPIC, 0)
    // A boot has ended the client's idle connections.
    expect(await read().catch(read)).toEqual(used.ledger.acknowledged)
  }

  let spare: string

  test('a first provision prints about a screen, without the password, and in CI only if the job keeps the keys', async () => {
    const { trial } = used
    spare = trial.host(3).furtherVolumes[0]!
    for (const id of [2, 3])
      await trial.onHost(id, `${AT_BOOT(trial.host(id).volume!)}; systemctl start slot`)
    const nodes = trial.hosts.map(({ id, address, hostKey, volume }) => ({
      id,
      address,
      hostKeys: [hostKey],
      ...(volume !== undefined && { dataDevice: SLOT }),
      encrypt: false,
    }))
    trial.keys = { ...SECURE, nodes, schemas: true }
    const inCi = (keeps: string) =>
      execa(process.execPath, trial.commandLineOf(ROOT, 'apply'), {
        env: { CI: 'true', BROKERKIT_JOB_KEEPS_KEYS: keeps },
        all: true,
        reject: false,
      })
    expect((await inCi('')).stderr).toMatch(
      /lost at the end of this CI job[^]*set BROKERKIT_JOB_KEEPS_KEYS=true/,
    )
    expect(await trial.onHost(1, 'id kafka || echo none')).toContain('none')
    const { all, exitCode } = await inCi('true')
    expect({ all, exitCode }).toEqual({ all, exitCode: 0 })
    const lines = all.trim().split('\n')
    expect(lines.length).toBeLessThan(40)
    expect(lines.at(-1)).toMatch(/^ {2}export KAFKA_PASSWORD=/)
    const { stdout: password } = await execa('sh', ['-c', `${lines.at(-1)}; echo "$KAFKA_PASSWORD"`])
    expect(lines.join()).not.toContain(password)
    await trial.keepFirstUser({ ...JSON.parse(await type('connect admin --json')), password })
    await used.openLedger()
    await used.ledger.write(200)
    expect(await hostFinds(3)).toEqual([])
  })

  /** Types a command that begins on a host, and may go on here. */
  async function obey(finding: Finding): Promise<void> {
    const [, onHost, here] = /^ssh -i \S+ \S+ -- '(.*)'(?: && (.*))?$/.exec(commandsIn(finding)[0]!)!
    await used.trial.onHost(finding.node!, onHost!)
    if (here !== undefined) await type(here)
  }

  const MOUNT_OVER = `mkdir -p /srv/volume; echo '/srv/volume ${LOG_FOLDER} none bind 0 0' >> /etc/fstab; systemctl daemon-reload`

  test('a line in fstab that would hide the records of a node without a data disk refuses its restart', async () => {
    await used.trial.onHost(1, MOUNT_OVER)
    expect(await hostFinds(1)).toEqual(['mount-over-data'])
    const before = await used.trial.invocations('broker')
    expect(await type('restart', 1)).toMatch(/node 1 was not restarted[^]*has no copy of them/)
    expect(await type('restart --reboot', 1)).toMatch(/node 1 was not rebooted[^]*has no copy of them/)
    expect(await used.trial.invocations('broker')).toEqual(before)
    await obey(await doctorFinds('mount-over-data', 1))
    expect(await hostFinds(1)).toEqual([])
  })

  test('if systemd has mounted it, the finding names the mount, and the advice brings the records back', async () => {
    const askId = `grep directory.id ${LOG_FOLDER}/meta.properties`
    const directoryId = await used.trial.onHost(1, askId)
    await used.trial.onHost(1, `${MOUNT_OVER}; systemctl restart broker || true`)
    const kinds = await hostFinds(1)
    expect(kinds).toContain('data-hidden')
    expect(kinds).not.toContain('permission-denied')
    const failure = await type('start', 1)
    expect(failure).toMatch(/has no records, and hides[^]* do .*umount/)
    expect(failure).not.toContain('chown')
    await obey(await doctorFinds('data-hidden', 1))
    expect(await used.trial.onHost(1, askId)).toBe(directoryId)
    await expectWell()
  })

  test('a volume on the home folder is the only cause that doctor, start and plan name', async () => {
    await used.trial.onHost(1, 'systemctl stop broker quorum; mount --bind /srv/volume /home/kafka')
    expect(await type('doctor', 3)).not.toMatch(/replace-node|are gone/)
    for (const command of ['start', 'start --node 1', 'plan']) {
      const failure = await type(command, 1)
      expect(failure).toMatch(/has no records, and hides[^]* do .*umount/)
      expect(failure).not.toMatch(/replace-node|-- apply/)
    }
    await obey(await doctorFinds('data-hidden', 1))
    await expectWell()
  })

  test('systemd starts neither service on an older copy of the home folder', async () => {
    const { trial } = used
    await trial.onHost(1, 'cp -a /home/kafka/. /srv/volume/; systemctl stop broker quorum')
    await trial.onHost(1, 'mount --bind /srv/volume /home/kafka; systemctl start quorum broker || true')
    for (const service of ['broker', 'quorum'] as const) {
      expect(await trial.property(1, service, 'MainPID')).toBe('0')
      expect(await trial.onHost(1, `cat ${OUTPUT_FILES[`${service}.service`]}`)).toContain(
        `${service} cannot start: the volume on /home/kafka has an older copy`,
      )
    }
    await obey(await doctorFinds('data-hidden', 1))
    await expectWell()
  })

  const COPY = `find /srv/volume -mindepth 1 -delete; cp -a ${LOG_FOLDER}/. /srv/volume/`

  test('a copy from before the stop is refused, and the advice keeps the newer records', async () => {
    await used.trial.onHost(1, `${COPY}; ${MOUNT_OVER}`)
    expect(await hostFinds(1)).toEqual(['mount-over-data'])
    expect(await type('restart --node 1', 1)).toMatch(/node 1 was not restarted[^]*finish the copy/)
    await type('stop --node 1')
    expect(await type('start --node 1', 1)).toMatch(/node 1 was not started[^]*has an older copy/)
    await obey(await doctorFinds('mount-over-data', 1))
    await expectWell()
  })

  test('after a reboot by hand, the broker refuses an older copy of an own mount unit, and the advice keeps the newer records', async () => {
    const unit = '/etc/systemd/system/home-kafka-logs.mount'
    const text = `[Mount]\\nWhat=/srv/volume\\nWhere=${LOG_FOLDER}\\nOptions=bind\\n[Install]\\nWantedBy=local-fs.target\\n`
    const mountAtBoot = `printf '${text}' > ${unit}; systemctl enable home-kafka-logs.mount`
    await used.client.createTopic('alone', { assignment: [[1]] })
    await used.client.waitForIsr('alone', 1)
    await used.trial.onHost(1, `${COPY}; ${mountAtBoot}`)
    await used.client.write('alone', 0, ['newer'])
    expect(await type('restart --reboot --node 1 --accept-unavailable', 1)).toContain(
      `${unit} on node 1 would mount`,
    )
    await used.trial.host(1).shutDown()
    await used.trial.host(1).powerOn()
    const refuses = async (): Promise<boolean> =>
      (await used.trial.onHost(1, 'journalctl -b -u broker')).includes('has an older copy of the records')
    await waitUntil(refuses, 'the broker refuses the copy', 60_000)
    await obey(await doctorFinds('data-hidden', 1))
    expect(await used.trial.onHost(1, `ls ${unit}*`)).toBe(`${unit}.off`)
    await expectWell()
    const read = (): Promise<string[]> => used.client.readAll('alone', 0)
    expect(await read().catch(read)).toEqual(['newer'])
    await used.client.deleteTopic('alone')
  })

  test('a copy that is finished after the stop passes', async () => {
    await used.trial.onHost(1, MOUNT_OVER)
    await type('stop --node 1')
    await used.trial.onHost(1, COPY)
    await type('start --node 1')
    expect(await used.trial.onHost(1, `findmnt -no TARGET ${LOG_FOLDER}`)).toBe(LOG_FOLDER)
    await expectWell()
    expect(await hostFinds(1)).toEqual([])
  })

  test('restart restarts no node if it must refuse one', async () => {
    const file = CONFIG_FILES[BROKER_UNIT]
    // Whichever node has the controller, one of these is not the first.
    for (const id of [2, 3]) {
      await used.trial.onHost(id, `echo log.retention.hours=72h >> ${file}`)
      const before = await used.trial.invocations('broker')
      expect(await type('restart', 1)).toContain(`node ${id} was not restarted`)
      expect(await used.trial.invocations('broker')).toEqual(before)
      await used.trial.onHost(id, `sed -i '$d' ${file}`)
    }
  })

  test('restart says that a node is short of disk space, and not that it leads', async () => {
    const filler = `${LOG_FOLDER}/filler`
    await used.trial.onHost(
      3,
      `fallocate -l $(($(df -B1 --output=avail ${LOG_FOLDER} | tail -n 1) - 200000000)) ${filler}`,
    )
    expect(await type('restart --node 3')).toContain('restarted; it is short of disk space')
    await used.trial.onHost(3, `rm ${filler}`)
    await expectWell()
  })

  test('a host that has lost its line in fstab is reported, and not rebooted', async () => {
    await used.trial.onHost(3, `sed -i '\\,${LOG_FOLDER},d' /etc/fstab`)
    await doctorFinds('mount-not-at-boot', 3)
    expect(await hostFinds(3)).toEqual(['mount-not-at-boot'])
    const before = await used.trial.invocations('broker')
    const refusal = await type('restart --reboot', 1)
    expect(refusal).toMatch(/node 3 was not rebooted[^]*fstab has no line/)
    expect(await used.trial.invocations('broker')).toEqual(before)
    await type(adviceIn(refusal))
    await type('restart --reboot --node 3')
    await expectWell()
  })

  test('if that host boots anyway, start ends with the cause, and the advice works', async () => {
    await used.trial.onHost(3, `sed -i '\\,${LOG_FOLDER},d' /etc/fstab`)
    await boot(new Map([[3, used.trial.host(3).volume!]]))
    const failure = await type('start', 1)
    expect(failure).toMatch(/cause +\/etc\/fstab has no line/)
    expect(failure).not.toMatch(/\{"|asserts failed/)
    await type(adviceIn(failure))
    await expectWell()
  })

  test('swapped disks are named, and serve again after the swap back, also if apply has mounted them', async () => {
    const [second, third] = [2, 3].map((id) => used.trial.host(id).volume!) as [string, string]
    await boot(
      new Map([
        [2, third],
        [3, second],
      ]),
    )
    const finding = await doctorFinds('volume-not-mounted', 2)
    expect(finding.cause).toMatch(
      /expects UUID=\S+ .* the disk has UUID=\S+ It is not the disk that node 2 had/,
    )
    expect(await type('plan', 2)).toContain('It is not the disk that this node had')
    const refusal = await type(adviceIn(await type(commandsIn(finding)[0]!, 1)), 1)
    expect(refusal).toMatch(/The wrong side is: the disk[^]*own disk back/)
    await boot(
      new Map([
        [2, second],
        [3, third],
      ]),
    )
    await type(/then: (npm run provision -- apply)/.exec(refusal)![1]!)
    await expectWell()
  })

  test('a copy on a new file system serves its records', async () => {
    const { volume, folder } = used.trial.host(3)
    const [from, to] = ['old', 'new'].map((name) => path.join(folder, name)) as [string, string]
    const askId = `grep directory.id ${LOG_FOLDER}/meta.properties`
    const directoryId = await used.trial.onHost(3, askId)
    await boot(new Map([[3, spare]]), async () => {
      await Promise.all([from, to].map((one) => mkdir(one)))
      const copy = 'mkfs.ext4 -q "$2"; mount "$1" "$3"; mount "$2" "$4"; cp -a "$3/." "$4/"'
      await execa('unshare', ['--mount', 'sh', '-ec', copy, 'sh', volume!, spare, from, to])
      await Promise.all([from, to].map((one) => rmdir(one)))
    })
    await type(commandsIn(await doctorFinds('volume-not-mounted', 3))[0]!)
    expect(await used.trial.onHost(3, askId)).toBe(directoryId)
    await expectWell()
  })

  test.each([
    ['wrong-setting', `echo log.retention.hours=72h >> ${CONFIG_FILES[BROKER_UNIT]}`, 'restart --node 2'],
    ['certificate-missing', `: > ${CERTIFICATE_FILES[BROKER_UNIT]}`, 'restart --node 2'],
    ['certificate-missing', `sed -i 2d ${CERTIFICATE_FILES[BROKER_UNIT]}`, 'restart --node 2'],
    ['certificate-missing', `sed -i 3d ${CERTIFICATE_FILES.trust}`, 'restart --node 2'],
    ['certificate-missing', `rm ${CERTIFICATE_FILES[QUORUM_UNIT]}`, 'restart --reboot'],
    [
      'settings-damaged',
      'rm /etc/systemd/system/quorum.service; touch /etc/systemd/system/quorum.service',
      'restart --reboot',
    ],
    ['settings-damaged', `: > ${REGISTRY_PEM}`, 'restart --unit schemas --node 2'],
  ])('%s after "%s" is reported, refuses %s, and the advice works', async (kind, damage, command) => {
    await used.trial.onHost(2, damage)
    expect(await hostFinds(2)).toContain(kind)
    const before = await used.trial.invocations('broker')
    const refusal = await type(command, 1)
    expect(refusal).toMatch(/node 2 was not (restarted|rebooted)/)
    expect(await used.trial.invocations('broker')).toEqual(before)
    await type(adviceIn(refusal))
    await used.trial.waitUntilHealthy()
    expect(await hostFinds(2)).toEqual([])
  })

  test('a broken drop-in is reported and refuses a restart, and the advice switches off only that file', async () => {
    const folder = '/etc/systemd/system/broker.service.d'
    const put = (name: string, line: string): string =>
      `printf '[Service]\\n${line}\\n' > ${folder}/${name}.conf`
    await used.trial.onHost(2, `mkdir -p ${folder}; ${put('good', 'Environment=NODE_OPTIONS=--no-warnings')}`)
    expect(await hostFinds(2)).toEqual([])
    for (const line of ['ExecStart=/bin/true', 'Environment=NODE_OPTIONS=--max-old-space=4096']) {
      await used.trial.onHost(2, `${put('own', line)}; systemctl daemon-reload`)
      expect(await hostFinds(2)).toEqual(['unit-overridden'])
      const before = await used.trial.invocations('broker')
      expect(await type('restart --node 2', 1)).toMatch(/node 2 was not restarted[^]* do .*own.conf.off/)
      expect(await used.trial.invocations('broker')).toEqual(before)
      await obey(await doctorFinds('unit-overridden', 2))
      expect(await used.trial.onHost(2, `ls ${folder}`)).toBe('good.conf\nown.conf.off')
    }
    await type('restart --node 2')
    await expectWell()
  })

  test('an expired certificate is reported and refuses a reboot, and the advice works', async () => {
    await expireCertificates(used.trial, Date.now() - 1_000, [2])
    expect(await hostFinds(2)).toContain('certificate-expired')
    const before = await used.trial.invocations('broker')
    const refusal = await type('restart --reboot', 1)
    expect(refusal).toMatch(/node 2 was not rebooted[^]*quorum.pem on node 2 expired/)
    expect(await used.trial.invocations('broker')).toEqual(before)
    await type(adviceIn(refusal))
    await type('restart --node 2')
    await expectWell()
  })

  test('if all certificates have expired, doctor names each once, blames no client, and one command cures all', async () => {
    // A broker refuses a certificate that has expired before it reads the file.
    const endMs = Date.now() + 15_000
    await expireCertificates(used.trial, endMs)
    await waitUntil(() => Date.now() > endMs + 2_000, 'the certificates have expired', 60_000)
    const connect = `timeout 5 openssl s_client -verify_return_error -CAfile ${CERTIFICATE_FILES.trust} -connect ${used.trial.bootstrap[0]}`
    await used.trial.onHost(2, `${connect} < /dev/null || true`)
    const { findings } = JSON.parse(await type('doctor --json', 3)) as { findings: Finding[] }
    expect(findings.filter(({ kind }) => kind.startsWith('client'))).toEqual([])
    const expired = findings.filter(({ kind }) => kind === 'certificate-expired')
    expect(expired.map(({ problem }) => problem.match(/\w+\.pem/g))).toEqual(
      [1, 2, 3].map(() => ['quorum.pem', 'broker.pem']),
    )
    const commands = [...new Set(expired.flatMap(commandsIn))]
    expect(commands).toHaveLength(1)
    await type(commands[0]!)
    await expectWell()
    for (const id of [1, 2, 3]) expect(await hostFinds(id)).not.toContain('certificate-expired')
  })

  test('commands end with the finding for a stopped broker, and for a host that is off', async () => {
    await used.trial.onHost(3, 'systemctl stop broker')
    for (const command of ['rebalance --yes', 'set-brokers 2'])
      expect(adviceIn(await type(command, 1))).toBe('npm run provision -- start --node 3')
    await used.trial.host(3).shutDown()
    expect(await type('apply', 1)).toMatch(/needs node 3[^]*\ncritical: [^]* do +switch it on/)
    await used.trial.host(3).powerOn()
    await expectWell()
  })

  test('start fails if the registry does not start, and says why', async () => {
    await used.trial.onHost(1, `systemctl stop schemas; rm ${REGISTRY_PEM}`)
    const failure = await type('start', 1)
    expect(failure).toMatch(/did not start[^]*registry.pem on node 1 is missing/)
    await type(adviceIn(failure))
    await expectWell()
  })
})
