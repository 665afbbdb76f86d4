/** A source keeps writing while its cluster changes. The tests build on each other, in this order. */
import { writeFileSync } from 'node:fs'

import { destroyHosts } from '../../provision/apply/destroy-hosts.ts'
import {
  COUNTER,
  applyAll,
  driftOf,
  pluginFolder,
  runVerb,
  waitForConnector,
  waitForRecord,
} from '../support/hosts-connect.ts'
import { withSecret } from '../support/hosts-console.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const DONE = { exitCode: 0 }
const BROKEN = '/var/lib/brokerkit-connect/broken'
/** Once that file exists, a task goes on running, but no new task starts. */
const FRAGILE = `import { existsSync } from 'node:fs'
import { defineSink } from 'brokerkit/connect'

export default defineSink({
  open() {
    if (existsSync('${BROKEN}')) throw new Error('It cannot start.')
    return { async write() {} }
  },
})
`
const newPath = tempFolder()

await describeWith(hostsWithEtcd, 'the workers of three hosts', (needed) => {
  const used = useHosts(needed)

  /** Waits until the source writes. Returns what `plan` then finds. */
  async function driftOnceItWrites(): Promise<string[]> {
    const { trial } = used
    await trial.waitUntilHealthy()
    const ends = (): Promise<string> =>
      trial.onHost(1, 'runuser -u kafka -- /home/kafka/kafka/bin/kafka-get-offsets --topic counts')
    const before = await ends()
    await waitUntil(async () => (await ends()) !== before, 'counts grows', 120_000)
    return driftOf(trial)
  }

  test('a connector waits for its secret, stays paused through apply, and begins again after a reset', async () => {
    const { trial } = used
    trial.keys = {
      ...trial.keys,
      connect: { plugins: pluginFolder(newPath('plugins')) },
      connectors: { counter: COUNTER },
    }
    expect((await applyAll(trial)).remarks).toEqual([expect.stringContaining('connector-secret word')])
    expect(await withSecret(trial, 'first', 'connector-secret', 'word')).toMatchObject(DONE)
    await applyAll(trial)
    await waitForRecord(used, '0 first')
    expect(await trial.commandLine('connector', 'pause', 'counter')).toMatchObject(DONE)
    expect(await withSecret(trial, 'second', 'connector-secret', 'word')).toMatchObject(DONE)
    expect((await applyAll(trial)).changes).toEqual([])
    await waitForConnector(trial, 'counter', 'PAUSED')
    expect((await trial.commandLine('connector', 'reset', 'counter')).stderr).toContain('pass --yes')
    expect((await trial.commandLine('connector', 'pause', 'other')).stderr).toContain(
      'The workers have: counter',
    )
    expect(await trial.commandLine('connector', 'reset', 'counter', '--yes')).toMatchObject(DONE)
    expect(await trial.commandLine('connector', 'resume', 'counter')).toMatchObject(DONE)
    await waitForRecord(used, '0 second')
  })

  test('doctor names a stopped worker, stop ends all, and start brings them back', async () => {
    const { trial } = used
    await trial.onHost(2, 'systemctl stop connect')
    expect((await trial.commandLine('doctor')).stdout).toContain('Connect worker on node 2 is not ready')
    expect(await trial.commandLine('stop')).toMatchObject(DONE)
    expect(await trial.property(1, 'connect', 'ActiveState')).toBe('inactive')
    expect(await trial.commandLine('start')).toMatchObject(DONE)
    expect(await driftOnceItWrites()).toEqual([])
    expect(
      (await trial.commandLine('logs', '--unit', 'connect', '--since', '1h', '--no-follow')).stdout,
    ).toMatch(/node 2 connect +info /)
    expect(await trial.onHost(1, 'stat -c "%U %a" /home/kafka/kafka/connect.log')).toBe('root 600')
  })

  test('upgrade fails with the error of a connector that no longer runs', async () => {
    const { trial } = used
    const plugins = pluginFolder(newPath('plugins'))
    writeFileSync(`${plugins}/fragile.ts`, FRAGILE)
    const fragile = { 'connector.class': 'fragile', topics: 'counts' }
    trial.keys = { ...trial.keys, connect: { plugins }, connectors: { counter: COUNTER, fragile } }
    await applyAll(trial)
    await waitForConnector(trial, 'fragile', 'RUNNING')
    await driftOnceItWrites()
    await Promise.all([1, 2, 3].map((id) => trial.onHost(id, `touch ${BROKEN}`)))
    await trial.changeCheckout()
    await expect(runVerb(trial, 'upgrade')).rejects.toThrow(/do not run now:[^]*fragile: It cannot start/)
    trial.keys = { ...trial.keys, connectors: { counter: COUNTER } }
    await applyAll(trial)
    const remove = 'kafka-consumer-groups --delete --group connect-fragile'
    await waitUntil(
      () => trial.onHost(1, `runuser -u kafka -- /home/kafka/kafka/bin/${remove}`).then(Boolean, () => false),
      'its group is deleted',
      120_000,
    )
    expect(await driftOnceItWrites()).toEqual([])
  })

  test('secure gives the workers a login, and does not count them as plain clients', async () => {
    const { trial } = used
    await Promise.all([used.ledger.close(), used.client.close()])
    await runVerb(trial, 'secure')
    trial.keys = { ...trial.keys, security: 'optional' }
    await runVerb(trial, 'secure', '--require')
    trial.keys = { ...trial.keys, security: 'required', users: {} }
    expect(await driftOnceItWrites()).toEqual([])
  })

  test('the workers trust a new authority', async () => {
    await runVerb(used.trial, 'rotate-certs', '--new-ca', '--clients-ready')
    expect(await driftOnceItWrites()).toEqual([])
  })

  test('destroy removes the secrets, and the files of connectors only with the data', async () => {
    const { trial } = used
    const leftBy = async (deleteData: boolean): Promise<string> => {
      await destroyHosts(trial.target(), {
        ...trial.place(),
        deleteData,
        confirm: () => Promise.resolve(true),
      })
      return trial.onHost(
        1,
        'find /etc /var/lib -name brokerkit-connect -o -name connect.service; grep -c brokerkit-connect /etc/passwd',
      )
    }
    expect(await leftBy(false)).toBe('/var/lib/brokerkit-connect\n1')
    expect(await leftBy(true)).toBe('0')
  })
})
