/** Connectors of cluster.yaml on a secure cluster of three hosts. The tests build on each other, in this order. */
import { globSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { getConnectors } from '../../console/api/connectors.ts'
import { importedModules } from '../../provision/release/packages.ts'
import { hostsStatus } from '../../provision/watch/status.ts'
import { startAlertReceiver, type AlertReceiver } from '../support/alert-receiver.ts'
import {
  COUNTER,
  applyAll,
  driftOf,
  pluginFolder,
  waitForConnector,
  waitForMore,
  waitForRecord,
} from '../support/hosts-connect.ts'
import { openPage, withSecret } from '../support/hosts-console.ts'
import { SECURE } from '../support/provisioned-hosts.ts'
import { describeWith } from '../support/requires.ts'
import { subnetOf } from '../support/systemd-hosts.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const PATIENCE_MS = 120_000
const SECRET = String.raw`very-secret \ $& ä`
const OUTPUT = '/var/lib/brokerkit-connect/out/counts.txt'
const ARCHIVE = { 'connector.class': 'FileStreamSink', topics: 'counts', file: OUTPUT }
/** Every package that the sources of Connect import. */
const DRIVERS = globSync(path.resolve(import.meta.dirname, '../../connect/**/*.ts'))
  .flatMap((file) => importedModules(readFileSync(file, 'utf8')))
  .filter((name) => !/^(\.|node:)/.test(name))
const newPath = tempFolder()

await describeWith(hostsWithEtcd, 'connectors on three hosts', (needed) => {
  const used = useHosts(needed, { secure: true })
  let receiver: AlertReceiver
  afterAll(() => receiver?.close())

  const all = (text: string): Promise<string[]> =>
    Promise.all([1, 2, 3].map((id) => used.trial.onHost(id, text)))
  const alertOfArchive = (wanted: string): Promise<unknown> =>
    waitUntil(
      () =>
        receiver
          .alerts()
          .some(({ labels, status }) => labels['connector'] === 'archive' && status === wanted),
      `the alert is ${wanted}`,
      PATIENCE_MS,
    )

  test("apply starts a plugin's source with its secret, restarts no broker, and leaves no drift", async () => {
    const { trial } = used
    receiver = await startAlertReceiver(`${subnetOf(trial.host(1).address)}.1`)
    trial.keys = {
      ...SECURE,
      alerts: {
        channels: { ops: { kind: 'webhook', secret: 'hook' } },
        rules: { 'connector-failed': { after: '1s' } },
      },
      connect: {
        plugins: pluginFolder(newPath('plugins')),
        settings: { 'offset.storage.partitions': 2 },
      },
      connectors: { counter: COUNTER, archive: ARCHIVE },
    }
    expect(await withSecret(trial, receiver.url, 'alert-secret', 'hook')).toMatchObject({ exitCode: 0 })
    expect(await withSecret(trial, SECRET, 'connector-secret', 'word')).toMatchObject({ exitCode: 0 })
    const result = await applyAll(trial)
    expect(result).toMatchObject({
      restarted: [],
      remarks: [expect.stringContaining('there is no dataDevice')],
    })
    expect(JSON.stringify(result)).not.toContain('very-secret')
    await waitForRecord(used, `0 ${SECRET}`)
    expect(await driftOf(trial)).toEqual([])
  })

  test("the worker listens on loopback, loads each driver, and cannot read the broker's files", async () => {
    const { trial } = used
    const pid = await trial.property(1, 'connect', 'MainPID')
    const inside = `nsenter --target ${pid} --mount --setuid "$(id -u brokerkit-connect)" --setgid "$(id -g brokerkit-connect)"`
    expect(await trial.onHost(1, `stat -c %U /proc/${pid}`)).toBe('brokerkit-connect')
    expect(await trial.onHost(1, `${inside} find /home -maxdepth 3`)).toBe(
      '/home\n/home/kafka\n/home/kafka/kafka\n/home/kafka/kafka/current',
    )
    expect(await trial.onHost(1, `ss -Hltn sport = :9408 | awk '{ print $4 }'`)).toBe('127.0.0.1:9408')
    expect(DRIVERS).toContain('re2js')
    const program = `for (const name of ${JSON.stringify(DRIVERS)}) await import(name); console.log((await fetch("http://127.0.0.1:9408/connectors")).status)`
    expect(
      await trial.onHost(
        1,
        `${inside} env -C /home/kafka/kafka/current bin/node --input-type=module -e '${program}' 2>&1`,
      ),
    ).toBe('401')
    expect(
      await trial.onHost(1, 'systemd-analyze security --no-pager --threshold=20 connect && echo passed'),
    ).toMatch(/passed$/)
    expect(
      await all(
        'set +e; runuser -u kafka -- grep -rlsD skip "very-secre[t]" /etc /run /var/lib; grep -rls "very-secre[t]" /var/log /home/kafka/kafka/*.log',
      ),
    ).toEqual(['', '', ''])
  })

  test('a task that fails shows in status and on the page, and sends an alert', async () => {
    await alertOfArchive('firing')
    const { stdout, exitCode } = await used.trial.commandLine('status')
    expect(stdout).toMatch(/^archive +failed +0 of 1 .*connect +3 of 3 ready.*the connector archive fails:/ms)
    expect(exitCode).toBe(3)
    const page = await openPage(used.trial)
    const shown = await page.visitor.call(getConnectors, {}).catch((error: unknown) => error)
    await page.close()
    expect(shown).toMatchObject({
      workers: [{ ready: true }, { ready: true }, { ready: true }],
      connectors: [
        { name: 'archive', tasks: [{ error: expect.stringContaining(OUTPUT) }] },
        { name: 'counter' },
      ],
    })
  })

  test('once the cause is mended, the sink writes the records', async () => {
    await all(`runuser -u brokerkit-connect -- mkdir "$(dirname ${OUTPUT})"`)
    expect(await used.trial.commandLine('connector', 'restart', 'archive')).toMatchObject({ exitCode: 0 })
    await waitUntil(
      async () => (await all(`head -n 1 ${OUTPUT}`)).includes(`0 ${SECRET}`),
      'the file has the first record',
      PATIENCE_MS,
    )
  })

  test('snapshot, confirm and dismiss reach the workers', async () => {
    expect(await used.trial.commandLine('connector', 'dismiss', 'counter')).toMatchObject({ exitCode: 0 })
    const { stderr } = await used.trial.commandLine(
      'connector',
      'snapshot',
      'counter',
      '--table',
      'a.b',
      '--emptied',
    )
    expect(stderr).toMatch(/table=a.b&emptied=true.*takes no snapshots/)
    const confirmed = await used.trial.commandLine('connector', 'confirm', 'counter', '--table', 'a.b')
    expect(confirmed.stderr).toMatch(/confirm\?table=a.b.*takes no snapshots/)
  })

  test('when its node dies, the source goes on elsewhere', async () => {
    const { trial } = used
    const { node } = await waitForConnector(trial, 'counter', 'RUNNING')
    await trial.host(node!).powerOff()
    await waitForConnector(trial, 'counter', 'RUNNING', node)
    await trial.host(node!).powerOn()
    expect((await trial.waitUntilHealthy()).connect?.workers).toContainEqual({ node, ready: true })
    await waitForMore(used)
    await alertOfArchive('resolved')
  })

  test('without the keys, apply removes connectors, workers, secrets and the Kafka user', async () => {
    const { trial } = used
    trial.keys = SECURE
    expect((await applyAll(trial)).changes.map(({ what }) => what)).toEqual(
      expect.arrayContaining([
        'removed the connector counter. Its offsets stay',
        'removed the password of brokerkit-connect',
      ]),
    )
    expect(await all('set +e; ls -d /etc/brokerkit-connect; ps -o pid= -u brokerkit-connect')).toEqual([
      '',
      '',
      '',
    ])
    expect((await hostsStatus(trial.target())).connect).toBeNull()
    expect(await driftOf(trial)).toEqual([])
  })
})
