/** A queue on three hosts. The tests build on each other. */
import { Cluster } from '../../client/cluster.ts'
import { ShareConsumer } from '../../client/share/share-consumer.ts'
import { describeWith } from '../support/requires.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

await describeWith(hostsWithEtcd, 'a queue on three hosts', (needed) => {
  const used = useHosts(needed, { bare: true, stock: true })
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

  test('add-queue makes a queue, and apply changes it', async () => {
    used.trial.keys = { security: 'none', broker: { processes: 1 } }
    await run('apply')
    cluster = new Cluster({ bootstrap: used.trial.bootstrap })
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

  test('after a restart, the queue goes on where it was', async () => {
    await used.client.write('jobs', 0, ['bad'])
    await run('restart')
    await run('plan')
    expect(await take(2)).toEqual(['b', 'bad'])
    await waitUntil(
      async () => (await used.client.readAll('dlq.jobs', 0)).join() === 'bad',
      'the dead letter',
    )
  })
})
