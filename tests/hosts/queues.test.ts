/** A queue on three hosts that began with release 0.5.0, which has no share groups. The tests build on each other. */
import process from 'node:process'

import { execa } from 'execa'

import { alterConfigs } from '../../client/admin/configs.ts'
import { listShareGroupOffsets } from '../../client/admin/share-groups.ts'
import { Cluster } from '../../client/cluster.ts'
import { allChecked } from '../../client/errors.ts'
import { ShareConsumer } from '../../client/share/share-consumer.ts'
import { unpackFormerRelease } from '../support/former-release.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const newPath = tempFolder()

await describeWith(hostsWithEtcd, 'a queue on three hosts', (needed) => {
  const used = useHosts(needed, { bare: true, stock: true })
  const former = newPath('former')
  let cluster: Cluster

  afterAll(() => cluster?.close())

  async function run(line: string, exitCodes = [0]): Promise<string> {
    const { exitCode, stdout, stderr } = await used.trial.commandLine(...line.split(' '))
    if (!exitCodes.includes(exitCode!))
      throw new Error(`${line} exited with ${exitCode}:\n${stdout}\n${stderr}`)
    return stdout + stderr
  }

  /** Rejects the job "bad", and accepts the others. */
  async function take(count: number): Promise<string[]> {
    const [worker, jobs] = [
      new ShareConsumer(cluster, { groupId: 'jobs', acknowledgement: 'explicit' }),
      [] as string[],
    ]
    worker.subscribe('jobs')
    for (let polls = 0; polls < 12 && jobs.length < count; polls++)
      for (const job of await worker.poll({ timeoutMs: 5_000 })) {
        jobs.push(String(job.value))
        worker.acknowledge(job, jobs.at(-1) === 'bad' ? 'reject' : 'accept')
      }
    await worker.close()
    return jobs
  }

  test('add-queue asks for an upgrade, and then works', async () => {
    used.trial.keys = { security: 'none', broker: { processes: 1 } }
    unpackFormerRelease(former, '0.5.0')
    await execa(process.execPath, used.trial.commandLineOf(former))
    cluster = new Cluster({ bootstrap: used.trial.bootstrap })
    expect(await run('add-queue jobs', [1])).toContain('npm run provision -- upgrade')
    await run('upgrade')
    expect(await run('add-queue jobs --partitions 1')).toContain('changed queues in cluster.yaml')
    used.trial.keys = {
      ...used.trial.keys,
      queues: { jobs: { partitions: 1, group: { 'share.retry.backoff.ms': 7 } } },
    }
    expect(await run('plan', [2])).toMatch(/jobs: share.retry.backoff.ms=5000 → share.retry.backoff.ms=7/)
    await run('apply')
    await used.client.write('jobs', 0, ['a'])
    expect(await take(1)).toEqual(['a'])
    await used.client.write('jobs', 0, ['b'])
    await waitUntil(
      async () => /^jobs +0 +1 +\d+ (s|min) +0$/m.test(await run('status', [0, 3])),
      'the backlog',
      120_000,
    )
  })

  test('rollback needs --turn-off queues, and the earlier release takes jobs and changes of their topics', async () => {
    const refusal = await run('rollback', [1])
    expect(refusal).toContain('cannot run share groups (jobs)')
    await run(/rollback --turn-off.*/.exec(refusal)![0])
    await used.client.write('jobs', 0, ['bad'])
    const changes = [{ name: 'retention.ms', operation: 'set', value: '86400000' }] as const
    allChecked(await alterConfigs(cluster, [{ type: 'topic', name: 'dlq.jobs', changes }]))
    await run('restart --node 1')
    await expect(listShareGroupOffsets(cluster, 'jobs')).rejects.toThrow('does not offer share groups')
  })

  test('after the next upgrade, the queue goes on where it was', async () => {
    await run('upgrade')
    await run('plan')
    expect(await take(2)).toEqual(['b', 'bad'])
    await waitUntil(
      async () => (await used.client.readAll('dlq.jobs', 0)).join() === 'bad',
      'the dead letter',
    )
  })
})
