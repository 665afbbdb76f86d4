/**
 * Faults that operators meet, on a secure cluster with two brokers and two listeners on each node. `doctor` must name each fault
 * first, and the last alert must have the same fix. A shell runs its commands as the SSH user. Then a client outside the nodes must
 * write, and read all its records. The tests build on each other.
 */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'

import { execa } from 'execa'

import { PeerUnavailableError } from '../../broker/network/peer.ts'
import {
  BACKUP_FOLDER,
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CONFIG_FILES,
  HOME,
  LOG_FOLDER,
  QUORUM_FOLDER,
  QUORUM_UNIT,
} from '../../provision/commands/host-layout.ts'
import { quote } from '../../provision/commands/shell.ts'
import { doctor } from '../../provision/verbs/doctor.ts'
import { secure } from '../../provision/verbs/secure.ts'
import { status } from '../../provision/verbs/status.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { ext4Disks } from '../setup/small-disks.ts'
import { startAlertReceiver, type AlertReceiver } from '../support/alert-receiver.ts'
import { withSecret } from '../support/hosts-console.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { SECURE } from '../support/provisioned-hosts.ts'
import { both, describeWith } from '../support/requires.ts'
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
const META = `${LOG_FOLDER}/meta.properties`
const ROOT = path.resolve(import.meta.dirname, '../..')
/** More than preflight requires. The file is sparse. */
const VOLUME_MIB = 16 * 1024
const newPath = tempFolder()

const squatting = (port: number): string =>
  `systemd-run --quiet --unit=other --property=Restart=always --property=StartLimitIntervalSec=0 systemd-socket-activate --listen="$OWN:${port}" --accept true`

interface Fault {
  readonly what: string
  /** Runs at the console of node 2. $OWN is the node's address, no host has $NOBODY, and $OF_NODE_1 is that node's meta.properties. */
  readonly make: string
  readonly kind: string
  readonly problem: RegExp
  /** `doctor`: the alert says to run that. `none`: the fault harms no client, and only `doctor` reports it. */
  readonly alert?: 'doctor' | 'none'
  /** For the step that the fix gives in words. */
  readonly byHand?: string
}

const FAULTS: readonly Fault[] = [
  {
    what: 'a meta.properties with another cluster id',
    make: `sed -i 's/^cluster.id=.*/cluster.id=AAAAAAAAQACAAAAAAAAAAQ/' ${META}; ${RESTART}`,
    kind: 'wrong-meta-properties',
    problem: /does not run/,
  },
  {
    what: 'an error after which ext4 takes no writes',
    make: `mount -o remount,abort ${LOG_FOLDER}`,
    kind: 'disk-read-only',
    problem: /is mounted read-only$/,
  },
  {
    what: 'a cloned data disk',
    make: `echo "$OF_NODE_1" > ${META}; ${RESTART}`,
    kind: 'wrong-meta-properties',
    problem: /does not run/,
  },
  {
    what: "a quorum member's folder that was put back from an older copy",
    make: `systemctl stop quorum; rm -r ${QUORUM_FOLDER}/member; cp -a /root/member ${QUORUM_FOLDER}; systemctl start --no-block quorum`,
    kind: 'quorum-data-lost',
    problem: /cannot use its data/,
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
  // The next two must not follow replace-node at once. It restarts the consoles, and in their first 15 seconds
  // they take these faults for old effects of node-gone, whose alerts wait for five minutes.
  {
    what: "a registry's port that is taken",
    make: `systemctl stop schemas; ${squatting(8081)}; systemctl start --no-block schemas`,
    kind: 'service-down',
    problem: /^schemas.service on node 2/,
    byHand: 'systemctl stop other',
  },
  {
    what: "an extra broker's client port that drops packets",
    make: 'ip rule add sport 10092 blackhole',
    kind: 'client-port-blocked',
    alert: 'doctor',
    problem: /:10092 \(broker 1002, CLIENTS\): no answer; tried from this machine and nodes 1 and 3$/,
    byHand: 'ip rule delete sport 10092 blackhole',
  },
  {
    what: 'an SSH user who has lost sudo',
    make: 'rm $(grep -l ubuntu /etc/sudoers.d/*)',
    kind: 'ssh-fails',
    alert: 'none',
    problem: /sudo asks ubuntu for a password/,
  },
  {
    what: 'a throttle that was left over',
    make: `alter="sudo -iu kafka kafka-configs --bootstrap-server $OWN:9092 --alter"
$alter --entity-type brokers --entity-default --add-config leader.replication.throttled.rate=1024
$alter --entity-type brokers --entity-name 1003 --add-config follower.replication.throttled.rate=1024
$alter --topic ${TOPIC} --add-config 'follower.replication.throttled.replicas=0:2'`,
    kind: 'throttle-left',
    alert: 'none',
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
    make: `${squatting(10_094)}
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
    make: `systemctl stop broker; mount -o remount,ro ${LOG_FOLDER}; ${RESTART}`,
    kind: 'disk-read-only',
    problem: /^\/home\/kafka\/logs on node 2 is mounted read-only$/,
  },
  {
    what: 'a wrong advertised address',
    make: `sed -i -E "/^advertised/s#CLIENTS://[0-9.]+#CLIENTS://$NOBODY#" ${PROPERTIES}; ${RESTART}`,
    kind: 'wrong-advertised-address',
    alert: 'doctor',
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

await describeWith(both(hostsWithEtcd, ext4Disks), 'faults on three hosts', ([needed]) => {
  const used = useHosts(needed, { bare: true, secure: true, volumes: new Map([[2, VOLUME_MIB]]) })
  let receiver: AlertReceiver
  afterAll(() => receiver?.close())

  async function atConsole(text: string): Promise<void> {
    const { initPid, address } = used.trial.host(2)
    const env = {
      OWN: address,
      NOBODY: `${subnetOf(address)}.99`,
      OF_NODE_1: await used.trial.onHost(1, `cat ${META}`),
    }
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

  /** Runs a printed command line in a shell of the workstation. */
  async function type(line: string): Promise<void> {
    const { hosts } = used.trial
    const known = newPath('known_hosts')
    await writeFile(known, hosts.map(({ address, hostKey }) => `${address} ${hostKey}\n`).join(''))
    const provision = [process.execPath, ...used.trial.commandLineOf(ROOT)].map((word) => quote(word))
    const functions = `ssh() { command ssh -F none -o UserKnownHostsFile=${quote(known)} "$@"; }
npm() { shift 3; ${provision.join(' ')} "$@"; }`
    await execa('sh', ['-c', `${functions}\n${line}`], { stdin: 'ignore' })
  }

  async function obey({ steps = [] }: Finding, byHand?: string): Promise<void> {
    let words = ''
    for (const step of steps) {
      if ('say' in step) {
        words = step.say
        if (/^(?:open|stop) /i.test(words)) await atConsole(byHand!)
      } else if (words.endsWith("machine's console:")) await atConsole(step.run)
      else if (!words.endsWith('On AWS:')) await type(step.run)
    }
  }

  /** Spares the wait for the timer. */
  const checkHost = (): Promise<void> =>
    atConsole('systemctl reset-failed brokerkit-check; systemctl restart brokerkit-check')

  async function lastAlertSays(command: string, sinceMs: number): Promise<void> {
    const firing = () =>
      receiver.alerts().filter(({ status, atMs }) => status === 'firing' && atMs >= sinceMs)
    await checkHost()
    await waitUntil(
      () => firing().at(-1)?.annotations['command'] === command,
      `the last alert says ${command}`,
      200_000,
    ).catch((error: unknown) => {
      // An earlier alert may explain it: the effects of a cause wait for five minutes after its end.
      const last = JSON.stringify(receiver.alerts().slice(-6), undefined, 1)
      throw new Error(`${String(error)}; the fault began at ${sinceMs}, and the last alerts are ${last}`)
    })
  }

  async function clientWorks(): Promise<void> {
    await used.ledger.write(10)
    const records = await used.client.readAll(TOPIC, 0).catch((error: unknown) => {
      // The fault may have ended an idle connection unnoticed. A client then connects again.
      if (error instanceof PeerUnavailableError) return used.client.readAll(TOPIC, 0)
      throw error
    })
    expect(records).toEqual(used.ledger.acknowledged)
  }

  test('a new cluster is well: all ports for clients are open, and no backup is due', async () => {
    receiver = await startAlertReceiver(`${subnetOf(used.trial.host(1).address)}.1`)
    used.trial.onVolumes = true
    used.trial.keys = {
      ...SECURE,
      broker: { processes: 2 },
      listeners: { OUTSIDE: { port: 9094 } },
      schemas: true,
      alerts: {
        channels: { ops: { kind: 'webhook', secret: 'hook' } },
        // The first two would tell of earlier faults, and of the test machine.
        rules: {
          restarts: { enabled: false },
          'canary-slow': { enabled: false },
          'service-down': { after: '10s' },
        },
      },
    }
    await used.trial.provision()
    await atConsole(`systemctl stop quorum; cp -a ${QUORUM_FOLDER}/member /root; systemctl start quorum`)
    expect((await withSecret(used.trial, receiver.url, 'alert-secret', 'hook')).exitCode).toBe(0)
    await used.openLedger()
    await used.ledger.write(100)
    const { clientPorts } = await used.trial.waitUntilHealthy()
    expect(clientPorts!.map(({ state, tries }) => `${state} ${tries.length}`)).toEqual(
      Array(12).fill('open 3'),
    )
    expect((await status.perform(used.trial.place(), {})).text).toContain('12 of 12 ports open')
    await doctorSays('nothing', (first) => first === undefined)
  })

  test.each(FAULTS)('the fix for $what works', async ({ make, kind, problem, alert, byHand }) => {
    const sinceMs = Date.now()
    await atConsole(make)
    const finding = await doctorSays(
      kind,
      (first) => first?.kind === kind && problem.test(first.problem) && !first.evidence,
    )
    expect(finding.node ?? 2).toBe(2)
    try {
      // An alert names no key, because each operator has their own.
      const command = finding.command.replaceAll(/\bssh -i \S+/g, 'ssh')
      if (alert !== 'none') await lastAlertSays(alert ? 'npm run provision -- doctor' : command, sinceMs)
    } finally {
      await obey(finding, byHand)
      await doctorSays('nothing', (first) => first === undefined)
      await checkHost()
    }
    await clientWorks()
  })

  test('a firewall that shuts the clients out after a reboot stops each roll, and the advice works', async () => {
    const rule = `to ${subnetOf(used.trial.host(3).address)}.1 sport 9092 blackhole`
    await used.trial.onHost(
      3,
      `printf '[Service]\\nExecStart=/bin/ip rule add ${rule}\\n[Install]\\nWantedBy=multi-user.target\\n' > /etc/systemd/system/firewall.service
systemctl enable firewall`,
    )
    const reboot = 'npm run provision -- restart --reboot --node 3'
    const closed = /this machine cannot connect to \S+:9092 \(broker 3, CLIENTS\)/
    await expect(type(reboot)).rejects.toThrow(closed)
    const before = await used.trial.invocations('broker')
    const { stderr } = await used.trial.commandLine('restart')
    expect(stderr).toMatch(closed)
    expect(await used.trial.invocations('broker')).toEqual(before)
    await type(/npm run provision -- stop .*/.exec(stderr)![0])
    await used.ledger.write(10)
    await used.trial.onHost(3, `systemctl disable firewall; ip rule delete ${rule}`)
    await type(reboot)
    await clientWorks()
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
