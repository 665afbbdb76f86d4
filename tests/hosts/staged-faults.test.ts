/**
 * Faults that operators meet, on a secure cluster with two brokers and two listeners on each node. `doctor` must name each fault
 * first, and the command that it prints must cure it. The tests build on each other.
 */
import { execa } from 'execa'

import {
  BACKUP_FOLDER,
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CONFIG_FILES,
  HOME,
  LOG_FOLDER,
  QUORUM_UNIT,
} from '../../provision/commands/host-layout.ts'
import { apply } from '../../provision/verbs/apply.ts'
import { doctor } from '../../provision/verbs/doctor.ts'
import { rotateCerts } from '../../provision/verbs/rotate-certs.ts'
import { secure } from '../../provision/verbs/secure.ts'
import { start } from '../../provision/verbs/start.ts'
import { status } from '../../provision/verbs/status.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { SECURE } from '../support/provisioned-hosts.ts'
import { describeWith } from '../support/requires.ts'
import { subnetOf } from '../support/systemd-hosts.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

/** The test machine causes the first two. The others tell of earlier faults, and of keys that nobody has shared. */
const ASIDE = new Set([
  'quorum-slow',
  'clock-apart',
  'unit-restarted',
  'extra-broker-restarted',
  'secret-in-one-place',
])
const PROPERTIES = CONFIG_FILES[BROKER_UNIT]
const RESTART = 'systemctl reset-failed broker; systemctl restart --no-block broker'
const METRICS = '/var/lib/brokerkit/metrics/backup.prom'
const DROP_IN = '/etc/systemd/system/broker.service.d'

interface Fault {
  readonly what: string
  /** Runs at the console of node 2. $OWN is the node's address, and no host has $NOBODY. */
  readonly make: string
  readonly kind: string
  readonly problem: RegExp
  /** For a cure that `doctor` gives in words. */
  readonly byHand?: string
}

const FAULTS: readonly Fault[] = [
  {
    what: "an extra broker's client port that drops packets",
    make: 'ip rule add sport 10092 blackhole',
    kind: 'client-port-blocked',
    problem: /:10092 \(broker 1002, CLIENTS\): no answer; tried from this machine and nodes 1 and 3$/,
    byHand: 'ip rule delete sport 10092 blackhole',
  },
  {
    what: 'a folder of backups that belongs to root',
    make: `chown root:root ${BACKUP_FOLDER}; systemctl start quorum-backup || grep -x 'brokerkit_backup_failed 1' ${METRICS}`,
    kind: 'backup-failed',
    problem: /EACCES/,
  },
  {
    what: 'a timer that was disabled',
    make: 'systemctl disable --now log-rotation.timer',
    kind: 'timer-stopped',
    problem: /^log-rotation.timer on node 2/,
  },
  {
    what: 'an SSH user who has lost sudo',
    make: 'rm $(grep -l ubuntu /etc/sudoers.d/*)',
    kind: 'ssh-fails',
    problem: /sudo asks ubuntu for a password/,
  },
  {
    what: 'a throttle that was left over',
    make: `alter="sudo -iu kafka kafka-configs --bootstrap-server $OWN:9092 --alter"
$alter --entity-type brokers --entity-default --add-config leader.replication.throttled.rate=1024
$alter --entity-type brokers --entity-name 1003 --add-config follower.replication.throttled.rate=1024
$alter --topic ${TOPIC} --add-config 'follower.replication.throttled.replicas=0:2'`,
    kind: 'throttle-left',
    problem: /^replication of ledger is throttled to 1024 bytes/,
  },
  {
    what: "a quorum's port that is blocked in one direction",
    make: 'ip rule add dport 2380 prohibit',
    kind: 'quorum-port-blocked',
    problem: /^node 2 cannot connect to port 2380 of node 1; node 2 cannot/,
    byHand: 'ip rule delete dport 2380 prohibit',
  },
  {
    what: 'a port of an extra broker that is taken for a while',
    make: `systemd-run --quiet --unit=other --property=Restart=always --property=StartLimitIntervalSec=0 systemd-socket-activate --listen="$OWN:10094" --accept true
pkill -KILL --parent "$(systemctl show --property=MainPID --value broker)"`,
    kind: 'port-taken',
    problem: /^broker 1002 of node 2 is not registered.*10094/,
    byHand: 'systemctl stop other',
  },
  {
    what: 'a server.properties that only root can read',
    make: `chown root:root ${PROPERTIES}; chmod 600 ${PROPERTIES}; ${RESTART}`,
    kind: 'file-unreadable',
    problem: /does not run: sha256sum: \S+server.properties: Permission denied$/,
  },
  {
    what: 'a ca.pem that only root can read',
    make: `chmod 600 ${CERTIFICATE_FILES.trust}; ${RESTART}`,
    kind: 'file-unreadable',
    problem: /does not run: .*ca.pem cannot be read/,
  },
  {
    what: 'a deleted certificate',
    make: `rm ${CERTIFICATE_FILES[BROKER_UNIT]}; ${RESTART}`,
    kind: 'certificate-missing',
    problem: /does not run: .*broker.pem/,
  },
  {
    what: 'a drop-in with a mistyped option',
    make: `mkdir ${DROP_IN}; printf '[Service]\\nEnvironment=NODE_OPTIONS=--max-old-space=4096\\n' > ${DROP_IN}/override.conf
systemctl daemon-reload; ${RESTART}`,
    kind: 'unit-overridden',
    problem: /is not allowed in NODE_OPTIONS$/,
  },
  {
    what: 'a log folder that is mounted read-only',
    make: `systemctl stop broker; mount --bind ${LOG_FOLDER} ${LOG_FOLDER}; mount -o remount,bind,ro ${LOG_FOLDER}; ${RESTART}`,
    kind: 'disk-read-only',
    problem: /^\/home\/kafka\/logs on node 2 is mounted read-only$/,
  },
  {
    what: 'a wrong advertised address',
    make: `sed -i -E "/^advertised/s#CLIENTS://[0-9.]+#CLIENTS://$NOBODY#" ${PROPERTIES}; ${RESTART}`,
    kind: 'wrong-advertised-address',
    problem: /\.99:9092 \(broker 2, CLIENTS\), \S+\.99:10092 /,
  },
  {
    what: 'a quorum.json that was edited by hand',
    make: `sed -i '2s/,$//' ${CONFIG_FILES[QUORUM_UNIT]}; systemctl restart --no-block quorum`,
    kind: 'settings-damaged',
    problem: /did not find expected ','/,
  },
  {
    what: 'a deleted file of the release',
    make: `rm ${HOME}/current/broker/server.ts; ${RESTART}`,
    kind: 'release-damaged',
    problem: /broker\/server.ts/,
  },
]

await describeWith(hostsWithEtcd, 'faults on three hosts', (needed) => {
  const used = useHosts(needed, { bare: true, secure: true })

  async function atConsole(text: string): Promise<void> {
    const { initPid, address } = used.trial.host(2)
    const env = { OWN: address, NOBODY: `${subnetOf(address)}.99` }
    await execa('nsenter', ['--target', String(initPid), '--all', 'sh', '-ec', text], { env })
  }

  /** Waits until the findings of `doctor` are as wanted. */
  async function doctorSays(what: string, isWanted: (first?: Finding) => boolean): Promise<Finding> {
    let findings: Finding[] = []
    const is = async (): Promise<boolean> => {
      const { json } = await doctor.perform(used.trial.place(), {})
      findings = (json as { findings: Finding[] }).findings.filter(({ kind }) => !ASIDE.has(kind))
      return isWanted(findings[0])
    }
    await waitUntil(is, `doctor says ${what}`, 90_000).catch((error: unknown) => {
      throw new Error(`${String(error)}; but ${JSON.stringify(findings, undefined, 1)}`)
    })
    return findings[0]!
  }

  /** Runs the command as `doctor` has printed it. A shell reads the words for ssh. */
  async function obey({ command }: Finding): Promise<void> {
    const [first = '', ...verbs] = command.split(/(?:^| && )npm run provision -- /)
    const [, asRoot] = /^as root at the machine's console: (.+)/.exec(first) ?? []
    if (asRoot !== undefined) return atConsole(asRoot)
    if (first !== '') {
      const { stdout } = await execa('sh', ['-c', `ssh() { echo "$@"; }; ${first}`])
      const [, address, text] = /^ubuntu@(\S+) -- (.+)/.exec(stdout)!
      const { id } = used.trial.hosts.find((host) => host.address === address)!
      expect(await used.trial.onHost(id, `${text} && echo cured`)).toMatch(/cured$/)
    }
    const place = used.trial.place()
    const known: Readonly<Record<string, () => Promise<unknown>>> = {
      apply: () => apply.perform(place, {}),
      'start --node 2': () => start.perform(place, { node: 2 }),
      'rotate-certs --repair': () => rotateCerts.perform(place, { repair: true }),
    }
    for (const verb of verbs) await known[verb]!()
  }

  test('a new cluster is well: all ports for clients are open, and no backup is due', async () => {
    used.trial.keys = { ...SECURE, broker: { processes: 2 }, listeners: { OUTSIDE: { port: 9094 } } }
    await used.trial.provision()
    await used.openLedger()
    await used.ledger.write(100)
    const { clientPorts } = await used.trial.waitUntilHealthy()
    expect(clientPorts!.map(({ state, tries }) => `${state} ${tries.length}`)).toEqual(
      Array(12).fill('open 3'),
    )
    expect((await status.perform(used.trial.place(), {})).text).toContain('12 of 12 ports open')
    await doctorSays('nothing', (first) => first === undefined)
  })

  test.each(FAULTS)('doctor finds $what, and its cure works', async ({ make, kind, problem, byHand }) => {
    await atConsole(make)
    const finding = await doctorSays(kind, (first) => first?.kind === kind && problem.test(first.problem))
    expect(finding.node ?? 2).toBe(2)
    console.log(`${finding.problem}\n  do ${finding.command}`)
    await (byHand === undefined ? obey(finding) : atConsole(byHand))
    await doctorSays('nothing', (first) => first === undefined)
  })

  test('status and node_exporter know the age of the last backup', async () => {
    const { backups } = await used.trial.waitUntilHealthy()
    expect(backups!.nodes[1]).toEqual({ node: 2, ageSeconds: expect.any(Number), failed: false })
    const metrics = await used.trial.onHost(2, `runuser --user nobody -- cat ${METRICS}`)
    expect(metrics).toContain('\nbrokerkit_backup_failed 0')
    const seconds = Number(/^brokerkit_backup_newest_timestamp_seconds (\d+)$/m.exec(metrics)![1])
    expect(Date.now() / 1_000 - seconds).toBeLessThan(3_600)
  })

  test('hosts that are more open than cluster.yaml are critical, and tries of ports count as no clients', async () => {
    await used.trial.writeClusterFile()
    await secure.perform(await used.trial.placeOfFile(), { allowPlain: true })
    used.trial.keys = { ...used.trial.keys, security: 'required' }
    expect(await doctorSays('that', (first) => first?.kind === 'security-not-enforced')).toMatchObject({
      severity: 'critical',
      command: 'npm run provision -- secure --require',
    })
    const { json } = await status.perform(used.trial.place(), {})
    expect(json).toMatchObject({ security: { unsecuredClients: [], unreadNodes: [] } })
    await secure.perform(await used.trial.placeOfFile(), { require: true })
    await doctorSays('nothing', (first) => first === undefined)
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
  })
})
