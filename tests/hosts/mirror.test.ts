/** A secure cluster of the last release is upgraded, and takes over the topics of another cluster. The tests build on each other. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { CERTIFICATE_FILES, HOME } from '../../provision/commands/host-layout.ts'
import type { Login } from '../support/ledger.ts'
import { startSource, type MirrorSource } from '../support/mirror-source.ts'
import { describeWith } from '../support/requires.ts'
import { subnetOf } from '../support/systemd-hosts.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { clientOf, hostsWithEtcd, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'
import type { WireClient } from '../support/wire-client.ts'
import { unpackFormerRelease } from '../support/former-release.ts'
import { Operator } from './journey/operator.ts'

const PATIENCE_MS = 240_000
const newPath = tempFolder()

await describeWith(hostsWithEtcd, 'the verb mirror', (needed) => {
  const used = useHosts(needed, { bare: true, stock: true, secure: true })
  let source: MirrorSource
  let operator: Operator
  let admin: Login
  let shop: Login
  let withoutMirror: string
  const file = (name = 'cluster.yaml'): string => path.join(operator.folder, name)

  async function as<T>(login: Login, work: (client: WireClient) => Promise<T>): Promise<T> {
    const client = clientOf(used.trial.bootstrap.slice(1), login)
    try {
      return await work(client)
    } finally {
      await client.close()
    }
  }

  async function expectCopy(value: string): Promise<void> {
    for (const topic of ['orders', 'clicks']) {
      await source.client.write(topic, 0, [value])
      const isHere = () =>
        as(admin, async (client) => (await client.readAll(topic, 0)).includes(value)).catch(() => false)
      await waitUntil(isHere, `${value} arrives in ${topic}`, PATIENCE_MS)
    }
  }

  async function expectRefusal(line: string, text: string): Promise<void> {
    expect(await operator.attempt(line)).toMatchObject({ exitCode: 1, all: expect.stringContaining(text) })
  }

  const succeeds = (line: string) =>
    waitUntil(async () => (await operator.attempt(line)).exitCode === 0, `${line} succeeds`, PATIENCE_MS)

  afterAll(() => source?.stop())

  test('it checks and starts', async () => {
    const { trial } = used
    source = await startSource(`${subnetOf(trial.host(1).address)}.1`)
    await source.setPassword('sesame')
    operator = new Operator(newPath('shop'), newPath('former'), '')
    unpackFormerRelease(operator.kit)
    await trial.writeClusterFile()
    operator.edit(
      JSON.parse(readFileSync(trial.target().clusterFile!.path, 'utf8')) as Record<string, unknown>,
    )
    operator.edit({ 'users/mirror': { read: ['*'] }, 'broker/settings/offsets.topic.num.partitions': 3 })
    admin = (await operator.json<{ firstUser: Login }>('apply')).firstUser
    operator.kit = trial.place().root!
    source.writeSettings(operator.folder, 'sesame')
    await operator.run('upgrade')
    withoutMirror = readFileSync(file(), 'utf8')
    expect((await operator.run('mirror check --from old.properties')).stdout).toContain('add-user shop')
    await operator.run('mirror start --from old.properties')
    await expectCopy('three')
    await succeeds('mirror status')
    expect((await operator.attempt('status')).stdout).toMatch(/mirror lag +\d+ topics?, \d+ offsets? behind/)
    await operator.run('mirror verify')
    await succeeds('access shop write orders')
    shop = await operator.json<Login>('add-user shop')
  }, 1_800_000)

  test('it takes a new password, which only root and the mirror can read', async () => {
    await source.setPassword('sesame-2')
    source.writeSettings(operator.folder, 'sesame-2')
    expect((await operator.run('plan')).all).toContain('To use them: npm run provision -- mirror start')
    await operator.run('mirror start')
    await expectCopy('four')
    const places = `/etc/brokerkit* /etc/systemd/system /var/l*/brokerkit ${HOME}/*.log ${HOME}/../quorum`
    expect(await used.trial.onHost(2, `grep -rl sesame ${places} | sort | xargs stat -c '%U %a %n'`)).toBe(
      'root 600 /etc/brokerkit-mirror/mirror.properties\nroot 600 /etc/brokerkit-mirror/secrets.json',
    )
    const key = CERTIFICATE_FILES['broker.service']
    expect(await used.trial.onHost(2, `runuser -u brokerkit-mirror -- head -c 0 ${key} 2>&1`)).toContain(
      'Permission denied',
    )
  })

  test("a checkout without the source's file has nothing to change", async () => {
    for (const name of ['old.properties', '.brokerkit/trial/mirror-sources'])
      rmSync(file(name), { recursive: true })
    expect((await operator.run('plan')).all).toContain('keep ACLs that are not in cluster.yaml: mirror, shop')
    await operator.run('restart --unit mirror')
  })

  test('mirrored topics forbid the removal of the mirror', async () => {
    const lives = await used.trial.invocations('mirror')
    const text = readFileSync(file())
    writeFileSync(file(), withoutMirror)
    await expectRefusal('apply', 'cluster.yaml lacks the key mirror').finally(() =>
      writeFileSync(file(), text),
    )
    expect(await used.trial.invocations('mirror')).toEqual(lives)
  })

  test('copy, cut-over and fail-over work while a host is down', async () => {
    await used.trial.host(1).powerOff()
    await expectCopy('five')
    operator.edit({ 'mirror/maxRate': '10MiB/s' })
    await operator.run('mirror start')
    await succeeds('mirror cut-over --topics orders')
    await as(shop, (client) => client.write('orders', 0, ['six']))
    await source.stop()
    expect((await operator.attempt('mirror status')).stdout).toMatch(/^orders +cut-over/m)
    await operator.run('mirror fail-over --yes')
    await as(admin, (client) => client.write('clicks', 0, ['six']))
    expect(await used.trial.onHost(3, 'tail -n 1 /var/log/brokerkit/audit.log')).toContain(
      '"outcome":"done","changes":["fail-over of all topics"]',
    )
  })

  test('afterwards the mirror can go, and the former release serves its topics and ACLs', async () => {
    await used.trial.host(1).powerOn()
    await used.trial.waitForUnit(1, 'broker', 'active')
    writeFileSync(file(), withoutMirror)
    operator.edit({ 'users/shop': {} })
    await operator.run('apply')
    expect(await used.trial.onHost(1, 'ls /etc/brokerkit-mirror')).toBe('')
    await operator.run('rollback')
    await as(shop, (client) => client.write('orders', 0, ['seven']))
    expect((await as(admin, (client) => client.readAll('orders', 0))).join()).toBe(
      'one,two,three,four,five,six,seven',
    )
  })
})
