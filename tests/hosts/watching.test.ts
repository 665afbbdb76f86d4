/**
 * The commands that inspect a secure cluster or remove it, on three hosts with systemd: status, doctor, logs, bundle, self-test,
 * destroy. The tests build on each other, in this order.
 */
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { parseProperties } from '../../common/properties/properties-file.ts'
import {
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CONFIG_FILES,
  OUTPUT_FILES,
} from '../../provision/commands/host-layout.ts'
import { OPTIONAL_LISTENERS, TOKEN_SECRET } from '../../provision/plan/security.ts'
import { apply } from '../../provision/verbs/apply.ts'
import { rotateCerts } from '../../provision/verbs/rotate-certs.ts'
import { secure } from '../../provision/verbs/secure.ts'
import { unpackArchive } from '../../provision/release/archive.ts'
import type { Outcome } from '../../provision/operator/outcome.ts'
import { destroy } from '../../provision/verbs/destroy.ts'
import { recoverMeta } from '../../provision/verbs/recover-meta.ts'
import { rollback } from '../../provision/verbs/rollback.ts'
import { doctor } from '../../provision/verbs/doctor.ts'
import { recoverQuorum } from '../../provision/verbs/recover-quorum.ts'
import { replaceNode } from '../../provision/verbs/replace-node.ts'
import { start } from '../../provision/verbs/start.ts'
import { selfTest } from '../../provision/verbs/self-test.ts'
import { status } from '../../provision/verbs/status.ts'
import { writeBundle } from '../../provision/watch/bundle.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import type { SelfTest } from '../../provision/watch/self-test-verdict.ts'
import { networkOf } from '../chaos/host-cluster.ts'
import { cutOff } from '../chaos/packet-loss.ts'
import { expireCertificates } from '../support/expire-certificates.ts'
import { expectTargetsUntouched } from '../support/planted-links.ts'
import { describeWith } from '../support/requires.ts'
import { isSoak } from '../support/soak.ts'
import { clientOf, hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const newPath = tempFolder()
/**
 * Findings that the test machine causes. All hosts share a disk, which may be slow, and a clock. etcd takes a slow response for a
 * different clock. The kept cluster may have been off for hours.
 */
const OF_MACHINE = new Set(['quorum-slow', 'clock-apart', 'clock-jumped'])
/** A problem that `status` also reports after the repair. */
const RESTARTED = /^systemd has restarted /
const PROPERTIES = CONFIG_FILES[BROKER_UNIT]
const BLOCK_PORT = 'dport 9091 prohibit'
const DAY_MS = 86_400_000
const FOREIGN_CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'
const OTHER_CLUSTER = `systemctl stop broker; cd /home/kafka/logs
sed -i 's/^cluster.id=.*/cluster.id=${FOREIGN_CLUSTER_ID}/' meta.properties; systemctl start broker || true`

interface Fault {
  readonly what: string
  /** A command for node 2, or a function. */
  readonly make: string | (() => Promise<unknown>)
  readonly kind: string
  /** The part of the repair that `doctor` leaves to people. */
  readonly byHand?: () => Promise<unknown>
}

await describeWith(hostsWithEtcd, 'operating three hosts', (needed) => {
  const used = useHosts(needed, { secure: true })

  test('status shows a healthy cluster in 80 columns, and doctor finds nothing', async () => {
    const found = await used.trial.waitUntilHealthy()
    const outcome = await status.perform(used.trial.place(), { drift: true })
    expect(outcome.exitCode).toBe(0)
    console.log(outcome.text)
    for (const line of outcome.text.split('\n')) expect(line.length).toBeLessThanOrEqual(80)
    expect(found).toMatchObject({ healthy: true, underReplicated: 0, underMinIsr: 0, offline: 0 })
    expect(found.security.mode).toBe('required')
    expect(found.nodes.map(({ id }) => id)).toContain(found.quorum.leader)
    expect(found.quorum.members.every(({ dbBytes, quotaBytes }) => dbBytes! > 0 && quotaBytes! > 0)).toBe(
      true,
    )
    for (const { disk } of found.nodes) expect(disk!.growsMiBPerDay).not.toBeNull()
    const { json } = await doctor.perform(used.trial.place(), {})
    const wrong = (json as { findings: Finding[] }).findings.filter(({ kind }) => !OF_MACHINE.has(kind))
    // Nobody has shared the authority's key.
    expect(wrong.filter(({ kind }) => kind !== 'secret-in-one-place')).toEqual([])
  })

  test('user kafka can plant links only in the folders logs, quorum and backups', async () => {
    for (const { id } of used.trial.hosts) {
      const elsewhere = 'find /home/kafka -user kafka -type d -prune -printf "%f\\n" | sort'
      expect(await used.trial.onHost(id, elsewhere)).toBe('backups\nlogs\nquorum')
    }
  })

  test('logs merges the output of all nodes, and ends cleanly at Ctrl+C', async () => {
    const { exitCode, stdout } = await used.trial.commandLine('--json', 'logs', '--no-follow', '--lines', '5')
    expect(exitCode).toBe(0)
    const lines = stdout
      .split('\n')
      .map((line) => JSON.parse(line) as { node: number; unit: string; time: string })
    expect(new Set(lines.map(({ node, unit }) => `${node} ${unit}`))).toEqual(
      new Set(['1 broker', '2 broker', '3 broker', '1 quorum', '2 quorum', '3 quorum']),
    )
    const times = lines.flatMap(({ time }) => time ?? [])
    expect(times).toEqual(times.toSorted())
    const following = used.trial.startCommandLine('logs', '--lines', '0', '--unit', 'broker')
    let printed = ''
    following.stdout!.on('data', (piece: Buffer) => (printed += String(piece)))
    const mark = `{"level":"info","msg":"a line of the test"}`
    await waitUntil(
      async () => {
        await used.trial.onHost(1, `echo '${mark}' >> /home/kafka/kafka/kafka.log`)
        return printed.includes('node 1 broker  info  a line of the test')
      },
      'a line that is written is told',
      60_000,
    )
    const ended = once(following, 'close')
    following.kill('SIGINT')
    expect(await ended).toEqual([0, null])
    await waitUntil(
      async () => (await used.trial.onHost(1, 'pgrep -c tail || true')) === '0',
      'the reader on the host has ended',
      60_000,
    )
  })

  test('bundle collects settings, logs and metadata, and masks secrets in them', async () => {
    const secret = 'pl4nted-s3cret'
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const inlineKey = privateKey.export({ type: 'pkcs8', format: 'pem' }).trim().split('\n')
    const recoveryKey = Array.from({ length: 8 }, () => randomBytes(4).toString('hex')).join('-')
    const scram = await used.trial.onHost(
      2,
      `grep -o 'salt=[^"]*iterations' /home/kafka/logs/metadata-snapshot | head -n 1`,
    )
    const secrets = [
      'pl4nted',
      recoveryKey,
      ...inlineKey.slice(1, -1),
      .../^salt=(.+),stored_key=(.+),server_key=(.+),/.exec(scram)!.slice(1),
      (await used.trial.firstUser()).password,
      (JSON.parse(await used.trial.onHost(2, 'cat /etc/brokerkit-console/secrets.json')) as { key: string })
        .key,
      parseProperties(await used.trial.onHost(2, `cat ${PROPERTIES}`)).get(TOKEN_SECRET)!,
      await used.trial.onHost(2, `grep -A 2 'BEGIN PRIVATE' ${CERTIFICATE_FILES[BROKER_UNIT]} | tail -n 1`),
    ]
    await used.trial.onHost(
      2,
      `cp -p ${PROPERTIES} /root/; cat >> ${PROPERTIES} <<'END'
ssl.truststore.password=${secret}
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\
  user_ann=pl4nted-jaas;
ssl.keystore.key=${inlineKey.join(' \\\n')}
END
echo '{"level":"info","msg":"logs in with ${secret} eyJhbGciOiJub25lIn0.pl4nted.pl4nted ${scram} ${recoveryKey}"}' >> ${OUTPUT_FILES[BROKER_UNIT]}`,
    )
    const file = newPath('bundle.tar.gz')
    const written = await writeBundle(used.trial.target(), file, used.trial.place())
    expect(written.unreachable).toEqual([])
    expect(statSync(file).mode & 0o777).toBe(0o600)
    const folder = newPath('bundle')
    await unpackArchive(file, (name) => path.join(folder, name))
    const text = (name: string): string => readFileSync(path.join(folder, name), 'utf8')
    for (const entry of written.entries)
      expect([entry.path, secrets.filter((one) => text(entry.path).includes(one))]).toEqual([entry.path, []])
    expect(text('node-2/server.properties')).toContain('ssl.truststore.password=********')
    expect(text('node-2/kafka.log')).toContain('logs in with ********')
    expect(text('node-3/console.log')).toContain('page is served')
    expect(text('node-3/quorum.json')).toContain('initial-cluster')
    expect(text('node-1/disks.txt')).toContain('/ ')
    expect(text('metadata.json')).toContain(`"name": "${TOPIC}"`)
    expect(text('README.txt')).toContain('node-1/audit.log: ')
    await used.trial.onHost(2, `cp -p /root/server.properties ${PROPERTIES}`)
  })

  /** Waits until `doctor` has this fault first. systemd gives up a service that cannot start only after some attempts. */
  const diagnosed = async (kind: string): Promise<Finding> => {
    let findings: Finding[] = []
    const isFirst = async (): Promise<boolean> => {
      const { json } = await doctor.perform(used.trial.place(), {})
      findings = (json as { findings: Finding[] }).findings.filter(({ kind }) => !OF_MACHINE.has(kind))
      return findings[0]?.kind === kind
    }
    await waitUntil(isFirst, `doctor says ${kind}`, 120_000).catch((error: unknown) => {
      throw new Error(`${String(error)}; but ${findings.map(({ problem }) => problem).join('; ')}`)
    })
    console.log(`${findings[0]!.problem}\n  do ${findings[0]!.command}`)
    return findings[0]!
  }

  /** Runs a command as if at the machine's console. */
  const inside = (id: number, text: string): Promise<unknown> =>
    execa('nsenter', ['--target', String(used.trial.host(id).initPid), '--all', 'sh', '-c', text])

  /** Runs the command that `doctor` names, with the release that the hosts have. */
  const obey = async ({ node, command }: Finding): Promise<void> => {
    const place = used.trial.place()
    const verbs: Readonly<Record<string, () => Promise<Outcome>>> = {
      [`start --node ${node}`]: () => start.perform(place, { node: node! }),
      [`replace-node --node ${node}`]: () => replaceNode.perform(place, { node: node! }),
      [`recover-meta --node ${node}`]: () => recoverMeta.perform(place, { node: node! }),
      'recover-quorum': () => recoverQuorum.perform(place, { yes: true }),
      apply: () => apply.perform(place, {}),
      'rotate-certs': () => rotateCerts.perform(place, {}),
      'rotate-certs --repair': () => rotateCerts.perform(place, { repair: true }),
      rollback: () => rollback.perform(place, {}),
    }
    const perform = verbs[command.replace(/^(.*In any case: )?npm run provision -- /, '')]
    if (perform !== undefined) return expect((await perform()).exitCode).toBe(0)
    const [, text] = /^ssh (?:-i \S+ )?\S+ -- '?(.+?)'?$/.exec(command) ?? []
    if (text === undefined) return
    const [, atConsole] = /at the machine's console: (.*)/.exec(text) ?? []
    await (atConsole === undefined ? used.trial.onHost(node ?? 1, text) : inside(node ?? 1, atConsole))
  }

  const faults: readonly Fault[] = [
    { what: 'a broker that was stopped', make: 'systemctl stop broker', kind: 'broker-down' },
    {
      what: 'records that belong to root',
      make: 'systemctl stop broker; chown -R root:root /home/kafka/logs; systemctl start broker || true',
      kind: 'permission-denied',
    },
    // This fault comes before the next one, because the log of a new member is too short for this damage.
    {
      what: 'a damaged member',
      make: `systemctl stop quorum; for log in /home/kafka/quorum/member/wal/0*.wal; do
printf UUUUUUUU | dd of="$log" bs=1 seek=3000 conv=notrunc; done; systemctl start quorum`,
      kind: 'quorum-data-lost',
    },
    {
      what: 'a member without its data',
      make: 'systemctl stop quorum; rm -r /home/kafka/quorum/member; systemctl start quorum',
      kind: 'quorum-data-lost',
    },
  ]

  let mend: () => Promise<void>
  /** Faults that only soaks test. */
  const moreFaults: readonly Fault[] = [
    {
      what: 'a keystore without its private key',
      make: `sed -i /PRIVATE/d ${CERTIFICATE_FILES[BROKER_UNIT]}`,
      kind: 'certificate-missing',
    },
    {
      what: 'a blocked port between brokers',
      make: () => inside(2, `ip rule add ${BLOCK_PORT}`),
      kind: 'brokers-port-blocked',
      byHand: () => inside(2, `ip rule delete ${BLOCK_PORT}`),
    },
    { what: 'a member that was stopped', make: 'systemctl stop quorum', kind: 'quorum-down' },
    { what: 'services that are disabled', make: 'systemctl disable broker quorum', kind: 'unit-disabled' },
    { what: 'the meta.properties of another cluster', make: OTHER_CLUSTER, kind: 'wrong-meta-properties' },
    {
      what: 'a port that another process has',
      make: `systemctl stop broker
systemd-run --quiet --unit=other /home/kafka/kafka/current/bin/node -e 'require("net").createServer().listen(9092)'
systemctl start broker || true`,
      kind: 'port-taken',
      byHand: async () => {
        await used.trial.onHost(2, 'systemctl stop other')
        await start.perform(used.trial.place(), { node: 2 })
      },
    },
    {
      what: 'a setting that the broker cannot start with',
      make: `echo 'num.partitions=many' >> /home/kafka/kafka/config/server.properties; systemctl restart broker || true`,
      kind: 'wrong-setting',
      // cluster.yaml has the right value, so provisioning repairs the setting.
      byHand: () => used.trial.provision(),
    },
    {
      what: 'a broker that stands still',
      make: 'kill -STOP "$(systemctl show --property=MainPID --value broker)"',
      kind: 'broker-hung',
    },
    {
      what: 'a machine without SSH',
      make: () => inside(2, 'systemctl stop ssh'),
      kind: 'ssh-fails',
    },
    {
      what: 'a network that is cut between the nodes',
      make: async () => {
        mend = await cutOff(networkOf(used.trial.hosts), 2, [1, 2, 3], 'both', 'nodes')
      },
      kind: 'node-cut-off',
      byHand: () => mend(),
    },
    {
      what: 'a release that does not start',
      make: async () => {
        mend = await used.trial.breakCheckout()
        await expect(used.trial.provision()).rejects.toThrow('is not registered')
      },
      kind: 'release-broken',
      byHand: () => mend(),
    },
  ]

  test.each(isSoak ? [...faults, ...moreFaults] : faults)(
    'doctor finds $what, and status is healthy after the repair',
    async ({ make, kind, byHand }) => {
      await (typeof make === 'string' ? used.trial.onHost(2, make) : make())
      const finding = await diagnosed(kind)
      if (typeof make === 'string') expect(finding.node).toBe(2)
      await obey(finding)
      await byHand?.()
      const { problems } = await used.trial.waitUntilHealthy()
      expect(problems.filter((problem) => !RESTARTED.test(problem))).toEqual([])
    },
  )

  /** Opens a new connection as the first user, and asks for the ledger's topic. */
  const logIn = async (changed: { password?: string } = {}): Promise<unknown> => {
    const client = clientOf(used.trial.bootstrap, { ...(await used.trial.firstUser()), ...changed })
    return client.partitions(TOPIC).finally(() => void client.close())
  }

  test('doctor and logs --audit show a wrong password, and the cluster stays healthy', async () => {
    await expect(logIn({ password: 'mistyped' })).rejects.toThrow(/authentication/i)
    const { text } = await doctor.perform(used.trial.place(), {})
    expect(text).toMatch(/notice: +client .*wrong\s+password.*reset-password admin/s)
    await used.trial.waitUntilHealthy()
    const { stdout } = await used.trial.commandLine('logs', '--audit', '--no-follow')
    expect(stdout).toMatch(/login failed .*user=admin/)
    expect(stdout.split('\n').filter((line) => !line.includes(' part=audit '))).toEqual([])
  })

  test('status shows that a dynamic setting has opened the cluster, and who came in', async () => {
    await used.client.setBrokerConfig(used.trial.bootstrap[0]!, '', OPTIONAL_LISTENERS, 'CLIENTS')
    const { command } = await diagnosed('security-not-enforced')
    const plain = new WireClient(used.trial.bootstrap)
    await plain.waitForBrokers(used.trial.bootstrap).finally(() => void plain.close())
    const isListed = async (): Promise<boolean> =>
      /security +optional.* TLS, login /s.test((await status.perform(used.trial.place(), {})).text)
    await waitUntil(isListed, 'status lists the client', 120_000)
    expect(command).toBe('npm run provision -- secure --require')
    await used.trial.writeClusterFile()
    await secure.perform(await used.trial.placeOfFile(), { require: true })
    expect((await used.trial.waitUntilHealthy()).security.mode).toBe('required')
  })

  /** Gives all brokers and quorum members certificates that were issued so long ago that they end at this time. */
  const expireAt = (endMs: number): Promise<void> => expireCertificates(used.trial, endMs)

  test("status warns of certificates 30 days ahead, and doctor's command renews expired ones under load", async () => {
    const processes = await used.trial.invocations(BROKER_UNIT)
    await used.ledger.write(1)
    used.ledger.startWriting()
    await expireAt(Date.now() + 29.9 * DAY_MS)
    expect(await status.perform(used.trial.place(), {})).toMatchObject({
      exitCode: 3,
      text: expect.stringMatching(/expires\s+in\s+29\s+days/),
    })
    // A broker refuses a certificate that has expired before it reads the file.
    const endMs = Date.now() + 15_000
    await expireAt(endMs)
    await waitUntil(() => Date.now() > endMs + 2_000, 'the certificates have expired', 60_000)
    await expect(logIn()).rejects.toThrow('certificate has expired')
    const before = used.ledger.acknowledged.length
    await waitUntil(() => used.ledger.acknowledged.length > before, 'open connections still work', 60_000)
    await obey(await diagnosed('certificate-expired'))
    await logIn()
    await used.trial.waitUntilHealthy()
    await used.ledger.stopWriting()
    console.log(`${used.ledger.acknowledged.length} records were written meanwhile`)
    expect(used.ledger.failures).toEqual([])
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
    expect(await used.trial.invocations(BROKER_UNIT)).toEqual(processes)
  })

  /** Deletes the data of all quorum members, and starts them again. */
  const emptyQuorum = async (): Promise<void> => {
    const onAll = (text: string): Promise<string[]> =>
      Promise.all(used.trial.hosts.map(({ id }) => used.trial.onHost(id, text)))
    await onAll('systemctl stop quorum; rm -r /home/kafka/quorum/member')
    await onAll('systemctl start quorum')
  }

  test('doctor finds a quorum without data, and its command restores the cluster id', async () => {
    const { clusterId } = await used.trial.waitUntilHealthy()
    await emptyQuorum()
    await obey(await diagnosed('quorum-reset'))
    expect((await used.trial.waitUntilHealthy()).clusterId).toBe(clusterId)
  })

  test('doctor says why a broker is down, even if another host is unreachable', async () => {
    await used.trial.onHost(
      2,
      `systemctl stop broker; cd /home/kafka/logs; cp -p meta.properties /root/
sed -i 's/^cluster.id=.*/cluster.id=${FOREIGN_CLUSTER_ID}/' meta.properties; systemctl start broker || true`,
    )
    await used.trial.waitForUnit(2, 'broker', 'failed')
    await used.trial.host(3).powerOff()
    const askedMs = performance.now()
    const { exitCode, stdout } = await used.trial.commandLine('doctor', '--json')
    console.log(`doctor with a host off: ${Math.round(performance.now() - askedMs)} ms`)
    expect(exitCode).toBe(3)
    const { findings } = JSON.parse(stdout) as { findings: Finding[] }
    const critical = findings.filter(({ severity }) => severity === 'critical')
    expect(critical.map(({ kind, node }) => [kind, node])).toEqual(
      expect.arrayContaining([
        ['host-unreachable', 3],
        ['wrong-meta-properties', 2],
      ]),
    )
    expect(critical.map(({ kind }) => kind)).not.toContain('broker-down')
    expect(critical.map(({ command }) => command)).toContain('npm run provision -- recover-meta --node 2')
    await used.trial.host(3).powerOn()
    await used.trial.onHost(
      2,
      'cp -p /root/meta.properties /home/kafka/logs/; systemctl reset-failed broker; systemctl start broker',
    )
    await used.trial.waitUntilHealthy()
  })

  test('self-test measures disks and network, and leaves nothing on the hosts', async () => {
    const { json } = await selfTest.perform(used.trial.place(), {})
    const { disks, network } = json as SelfTest
    expect(disks.map(({ node }) => node)).toEqual([1, 2, 3])
    for (const { quorumSyncP99Ms, writeMBps } of disks)
      expect([quorumSyncP99Ms, writeMBps]).not.toContain(null)
    expect(network.map(({ from, to }) => [from, to])).toEqual([
      [1, 2],
      [1, 3],
      [2, 3],
    ])
    for (const { roundTripP99Ms, sendMBps } of network) expect([roundTripP99Ms, sendMBps]).not.toContain(null)
    expect(await used.trial.onHost(1, 'find /home/kafka -name "*self-test*"; ss -Hltn sport = :9093')).toBe(
      '',
    )
  })

  test('destroy changes nothing without the right --cluster-name', async () => {
    const before = await used.trial.invocations('broker.service')
    const { exitCode, stderr } = await used.trial.commandLine('destroy', '--yes')
    expect(exitCode).toBe(1)
    expect(stderr).toContain('pass --cluster-name trial')
    const another = destroy.perform(used.trial.place(), { clusterName: 'production' })
    await expect(another).rejects.toThrow('--cluster-name production is not the name of this cluster, trial')
    expect(await used.trial.invocations('broker.service')).toEqual(before)
  })

  test('destroy keeps the data, and provisioning brings back every record', async () => {
    const before = used.ledger.acknowledged.length
    await used.ledger.write(1_000)
    expect(used.ledger.acknowledged).toHaveLength(before + 1_000)
    const { clusterId } = await used.trial.waitUntilHealthy()
    const gone = await destroy.perform(used.trial.place(), { clusterName: 'trial' })
    expect(gone.json).toMatchObject({ ok: true, cluster: 'trial' })
    for (const { id } of used.trial.hosts) {
      expect(
        await used.trial.onHost(
          id,
          `systemctl list-unit-files --all --no-legend 'broker*' 'quorum*' 'kafka*' 'zookeeper*'`,
        ),
      ).toBe('')
      expect(await used.trial.onHost(id, 'pgrep -u kafka || echo nobody')).toBe('nobody')
      expect(await used.trial.onHost(id, 'ls -A /home/kafka | grep -v "^[.]"')).toBe('backups\nlogs\nquorum')
      expect(
        await used.trial.onHost(
          id,
          'ls -d /etc/*/*brokerkit* /var/cache/brokerkit /etc/sudoers.d/90-kafka 2>/dev/null || true',
        ),
      ).toBe('')
      expect(await used.trial.onHost(id, 'tail -n 1 /var/log/brokerkit/audit.log')).toContain(
        '"verb":"destroy"',
      )
    }
    expect(await destroy.perform(used.trial.place(), { clusterName: 'trial' })).toMatchObject({
      json: { changed: 0 },
    })

    await used.trial.provision()
    expect((await used.trial.waitUntilHealthy()).clusterId).toBe(clusterId)
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
  })

  test('destroy --delete-data removes user kafka and its files, but no targets of links', async () => {
    const gone = await destroy.perform(used.trial.place(), { clusterName: 'trial', deleteData: true })
    expect(gone.text).toContain('trial is gone')
    for (const { id } of used.trial.hosts) {
      expect(await used.trial.onHost(id, 'getent passwd kafka || echo nobody')).toBe('nobody')
      expect(
        await used.trial.onHost(id, 'ls -d /home/kafka /var/lib/brokerkit 2>/dev/null || echo gone'),
      ).toBe('gone')
    }
    const again = await destroy.perform(used.trial.place(), { clusterName: 'trial', deleteData: true })
    expect(again.json).toMatchObject({ changed: 0 })
    await expectTargetsUntouched(used.trial)
  })
})
