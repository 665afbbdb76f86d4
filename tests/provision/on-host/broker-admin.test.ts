/** Runs the tool as provisioning does on a node: in its own process, against real brokers. */
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { DescribeConfigs } from '../../../common/protocol/apis/describe-configs.ts'
import type { DiskUse } from '../../../provision/on-host/broker-admin.ts'
import { useCluster } from '../../support/use-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'

const TOOL = path.resolve(import.meta.dirname, '../../../provision/on-host/broker-admin.ts')
const DONE = { exitCode: 0, stdout: '{"ok":true}' }
const TOPIC = 2
const BROKER = 4
const used = useCluster({ 'auto.leader.rebalance.enable': 'false' })

function run(
  words: readonly string[],
  input = '',
  bootstrap: readonly string[] = used.cluster.bootstrap,
): Promise<{ exitCode?: number; stdout: string }> {
  const args = ['--disable-warning=ExperimentalWarning', TOOL, '--bootstrap', bootstrap.join(','), ...words]
  return execa(process.execPath, args, { input, reject: false })
}

async function leader(topic: string): Promise<number> {
  return (await used.client.partitions(topic))[0]!.leader
}

/** Waits until the broker at `address` has this value for a setting; undefined: until it does not list the setting. */
async function waitForSetting(
  resourceType: number,
  resourceName: string,
  key: string,
  value: string | null | undefined,
  address = used.cluster.bootstrap[0]!,
): Promise<void> {
  const resources = [{ resourceType, resourceName, configurationKeys: [key] }]
  await waitUntil(async () => {
    const { results } = await used.client.send(address, DescribeConfigs, 4, { resources })
    return results[0]!.errorCode === 0 && results[0]!.configs[0]?.value === value
  }, `${key} of "${resourceName}" is ${value}`)
}

test('elect-preferred restores the preferred leader, even if the first bootstrap broker is down', async () => {
  await used.client.createTopic('moved', { assignment: [[1, 2, 3]] })
  await used.client.waitForIsr('moved', 3)
  await used.cluster.shutdown(1)
  await used.client.waitForIsr('moved', 2)
  const dead = used.cluster.bootstrap[0]!
  await used.cluster.start(1)
  await used.client.waitForIsr('moved', 3)
  const bootstrap = ['127.0.0.1:1', dead]
  const answer = await run(['elect-preferred'], JSON.stringify({ moved: [0], gone: [0] }), bootstrap)
  expect(answer).toMatchObject({ exitCode: 0, stdout: '{"ok":true}' })
  await waitUntil(async () => (await leader('moved')) === 1, 'the preferred one leads again')
}, 120_000)

test('unset removes a dynamic setting of one broker, and of all brokers', async () => {
  const second = used.cluster.bootstrap[1]!
  await used.client.setBrokerConfig(second, '2', 'log.retention.ms', '1000')
  await used.client.setBrokerConfig(second, '', 'log.retention.ms', '2000')
  await waitForSetting(BROKER, '2', 'log.retention.ms', '1000', second)
  expect(await run(['unset', '--broker', '2', '--key', 'log.retention.ms'], '', [second])).toMatchObject(DONE)
  await waitForSetting(BROKER, '2', 'log.retention.ms', '2000', second)
  expect(await run(['unset', '--key', 'log.retention.ms'])).toMatchObject(DONE)
  await waitForSetting(BROKER, '2', 'log.retention.ms', null, second)
}, 120_000)

test('alter sets and removes a throttle, and reassign moves a replica, which disk-use shows', async () => {
  await used.client.createTopic('travels', { assignment: [[1, 2]] })
  await used.client.write('travels', 0, ['a', 'b'])
  await used.client.waitForTopic('travels', used.cluster.bootstrap)
  const rate = 'leader.replication.throttled.rate'
  const replicas = 'leader.replication.throttled.replicas'
  const settings = {
    brokers: { [rate]: '1000000' },
    topics: { travels: { [replicas]: '0:1,0:2' }, gone: {} },
  }
  expect(await run(['alter'], JSON.stringify(settings))).toMatchObject(DONE)
  await waitForSetting(BROKER, '', rate, '1000000')
  await waitForSetting(TOPIC, 'travels', replicas, '0:1,0:2')
  expect(await run(['reassign'], '{"travels":{"0":[3,2]},"gone":{"0":[3]}}')).toMatchObject(DONE)
  await waitUntil(async () => {
    const { replicas: now, isr } = (await used.client.partitions('travels'))[0]!
    return now.join() === '3,2' && isr.length === 2
  }, 'the replica has moved')
  const taken = { brokers: { [rate]: null }, topics: { travels: { [replicas]: null } } }
  expect(await run(['alter'], JSON.stringify(taken))).toMatchObject(DONE)
  await waitForSetting(BROKER, '', rate, undefined)
  await waitForSetting(TOPIC, 'travels', replicas, '')
  let brokers: DiskUse[] = []
  await waitUntil(async () => {
    brokers = (JSON.parse((await run(['disk-use'])).stdout) as { brokers: DiskUse[] }).brokers
    return brokers[0]!.partitions['travels'] === undefined
  }, 'the first broker has deleted its replica')
  expect(brokers[1]!.partitions['travels']).toEqual({ 0: expect.any(Number) })
  expect(brokers[2]!.partitions['travels']).toEqual(brokers[1]!.partitions['travels'])
  expect(brokers.every(({ freeBytes, totalBytes }) => freeBytes! > 0 && totalBytes > freeBytes!)).toBe(true)
  expect(await run(['reassign'], '{"travels":{"0":[9]}}')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/travels-0: INVALID_REPLICA_ASSIGNMENT: .*name broker 9/),
  })
}, 120_000)

test('exits with 1 if no broker answers, and with 2 after an invalid command line', async () => {
  const answer = await run(['unset', '--key', 'log.retention.ms'], '', ['127.0.0.1:1'])
  expect(answer.exitCode).toBe(1)
  expect(JSON.parse(answer.stdout)).toEqual({
    ok: false,
    error: expect.stringContaining('Nothing listens at 127.0.0.1:1'),
  })
  expect((await run(['unset'])).exitCode).toBe(2)
}, 120_000)
