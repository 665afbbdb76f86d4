/**
 * SIGKILL ends provisioning at ten different steps, on three hosts with systemd and sshd, while two clients write. The steps are
 * in the first install, an upgrade, a rollback and changes of settings. Each command completes when it is run again. The tests
 * build on each other, in this order.
 */
import { silentProgress, type Progress } from '../../provision/operator/progress.ts'
import { hostsStatus } from '../../provision/watch/status.ts'
import { plan } from '../../provision/verbs/plan.ts'
import { rollback } from '../../provision/verbs/rollback.ts'
import { set } from '../../provision/verbs/set.ts'
import { upgrade } from '../../provision/verbs/upgrade.ts'
import { describeWith } from '../support/requires.ts'
import { SecondWriter } from '../support/second-writer.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const SECOND_TOPIC = 'second'

await describeWith(hostsWithEtcd, 'provisioning that is killed', (needed) => {
  let second: SecondWriter
  // The writer stops before the hosts do. Otherwise it would ask them in vain for a minute.
  afterAll(() => second?.stop())
  const used = useHosts(needed, { bare: true, secure: true })

  /** The release in use on each host, from the link to it. */
  const inUse = (): Promise<string[]> =>
    Promise.all(
      used.trial.hosts.map(({ id }) =>
        used.trial.onHost(id, 'basename "$(readlink /home/kafka/kafka/current)"'),
      ),
    )

  test('the hosts have no Python, curl, wget or unzip, and no working name server', async () => {
    for (const { id } of used.trial.hosts) {
      expect(await used.trial.onHost(id, 'command -v python3 curl wget unzip || echo none')).toBe('none')
      await used.trial.onHost(id, 'rm -f /etc/resolv.conf; echo nameserver 192.0.2.1 > /etc/resolv.conf')
    }
  })

  test('the first install completes after five kills', async () => {
    for (const step of [/✓ user/, /25 % sent/, /✓ release\s+\d+ changes/, /✓ settings/, /✓ quorum/])
      await used.trial.killedAt(step, 'apply')
    await used.trial.provision()
    expect((await used.trial.waitUntilHealthy()).problems).toEqual([])
    expect(await used.trial.provision()).toMatchObject({ changes: [], started: [], restarted: [] })
    expect(await used.trial.onHost(1, 'ls -A /home/kafka/kafka/releases | wc -l')).toBe('1')
  })

  test('two clients begin to write with acks=all', async () => {
    await used.openLedger()
    await used.client.createTopic(SECOND_TOPIC, { replicationFactor: 3 })
    await used.client.waitForIsr(SECOND_TOPIC, 3)
    used.ledger.startWriting()
    second = new SecondWriter(used.trial.bootstrap, SECOND_TOPIC, await used.trial.firstUser())
    second.start()
    await waitUntil(() => used.ledger.acknowledged.length > 0 && second.acknowledged > 0, 'both write')
    expect([used.ledger.failedSends, second.failedSends]).toEqual([0, 0])
  })

  test('an upgrade completes after two kills and an interrupt', async () => {
    const [before] = await inUse()
    const quorum = await used.trial.invocations('quorum.service')
    await used.trial.changeCheckout()
    await used.trial.killedAt(/25 % sent/, 'upgrade')
    await used.trial.killedAt(/✓ node \d/, 'upgrade')
    const progress: Progress = {
      ...silentProgress,
      step: (title, work) =>
        silentProgress.step(title, (result) => {
          if (title.startsWith('node')) process.emit('SIGINT', 'SIGINT')
          return work(result)
        }),
    }
    await expect(upgrade.perform({ ...used.trial.place(), progress }, {})).rejects.toThrow(
      /interrupted by SIGINT. Done so far:\n[^]*restarted broker.service[^]*To finish: run this command again/,
    )
    expect((await hostsStatus(used.trial.target())).problems.join()).toMatch(
      /the nodes use different releases/,
    )
    const { json } = await upgrade.perform(used.trial.place(), {})
    expect((json as { deeds: unknown[] }).deeds.length).toBeLessThan(3)
    const after = await inUse()
    expect(new Set(after).size).toBe(1)
    expect(after[0]).not.toBe(before)
    expect(await used.trial.invocations('quorum.service')).toEqual(quorum)
    expect(await plan.perform(used.trial.place(), {})).toMatchObject({ exitCode: 0 })
  })

  test('a rollback completes after a kill, and the older checkout has nothing to change', async () => {
    const [newer] = await inUse()
    await used.trial.killedAt(/✓ node \d/, 'rollback')
    await rollback.perform(used.trial.place(), {})
    const after = await inUse()
    expect(new Set(after).size).toBe(1)
    expect(after[0]).not.toBe(newer)
    expect(await plan.perform(used.trial.place(), {})).toMatchObject({ exitCode: 2 })
    await used.trial.restoreCheckout()
    expect(await plan.perform(used.trial.place(), {})).toMatchObject({ exitCode: 0 })
  })

  test('another checkout changes nothing if cluster.yaml names the release of the hosts', async () => {
    const [release] = await inUse()
    await used.trial.changeCheckout()
    const { target, ...place } = used.trial.place()
    const clusterFile = { ...target.clusterFile!, release: release! }
    expect(await plan.perform({ ...place, target: { ...target, clusterFile } }, {})).toMatchObject({
      exitCode: 0,
    })
    await used.trial.restoreCheckout()
  })

  test('set completes after a kill, and changes a dynamic setting without restarts', async () => {
    const before = await used.trial.invocations('broker.service')
    const key = 'log.cleaner.backoff.ms'
    await used.trial.killedAt(/→ 20000/, 'set', `${key}=20000`)
    const { json } = await set.perform(await used.trial.placeOfFile(), {}, [`${key}=20000`])
    expect(json).toMatchObject({ settings: [{ key, after: '20000', how: 'while brokers run' }], deeds: [] })
    expect(await used.trial.invocations('broker.service')).toEqual(before)
    const files = await Promise.all(
      used.trial.hosts.map(({ id }) =>
        used.trial.onHost(id, 'cat /home/kafka/kafka/config/server.properties'),
      ),
    )
    for (const text of files) expect(text).toContain(`${key}=20000`)
    expect(await plan.perform(await used.trial.placeOfFile(), {})).toMatchObject({ exitCode: 0 })
  })

  test('set completes a rolling restart when it is run again after a kill', async () => {
    const key = 'log.retention.hours'
    await used.trial.killedAt(/✓ node \d/, 'set', `${key}=72`)
    const { json } = await set.perform(await used.trial.placeOfFile(), {}, [`${key}=72`])
    expect((json as { deeds: unknown[] }).deeds.length).toBeLessThan(3)
    expect(await plan.perform(await used.trial.placeOfFile(), {})).toMatchObject({ exitCode: 0 })
    await expect(set.perform(await used.trial.placeOfFile(), {}, ['log.retention.hour=1'])).rejects.toThrow(
      'log.retention.hour: is unknown; did you mean log.retention.hours?',
    )
  })

  test('no send has failed, and no acknowledged record is lost', async () => {
    await Promise.all([used.ledger.stopWriting(), second.stop()])
    expect([used.ledger.failedSends, second.failedSends]).toEqual([0, 0])
    expect(used.ledger.acknowledged.length).toBeGreaterThan(0)
    expect(second.acknowledged).toBeGreaterThan(0)
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
  })
})
