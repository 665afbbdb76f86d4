/** The README's job, with its real commands: a cluster, a first record, a leader that is killed, and the way back. */
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { freePorts } from './support/free-ports.ts'
import { tempFolder } from './support/temp-folder.ts'
import { WireClient } from './support/wire-client.ts'

interface Broker {
  readonly id: number
  readonly pid: number
}

const type = execa({ cwd: path.resolve(import.meta.dirname, '..'), timeout: 120_000 })
const folder = tempFolder()('my cluster')
const port = await freePorts(3)
const bootstrap = [0, 1, 2].map((index) => `localhost:${port + index}`)
const topic = ['--bootstrap-server', bootstrap.join(), '--topic', 'hello']

async function provision(...words: string[]): Promise<{ brokers: Broker[] }> {
  const { stdout } =
    await type`npm run --silent provision -- ${words} --local --folder ${folder} --port ${port} --json`
  return JSON.parse(stdout) as { brokers: Broker[] }
}

const write = (value: string): Promise<unknown> =>
  type({ input: value })`bin/kafka-console-producer.sh ${topic}`
const read = async (): Promise<string> =>
  (await type`bin/kafka-console-consumer.sh ${topic} --exit-at-end`).stdout

test('a cluster keeps its first record after kill -9 of the leader, and provisioning starts that broker again', async () => {
  const client = new WireClient(bootstrap)
  try {
    await provision()
    await type`bin/kafka-topics.sh ${topic} --create --partitions 1`
    await write('first record')
    expect(await read()).toBe('first record')

    const [partition] = await client.partitions('hello')
    const { brokers } = await provision('status')
    process.kill(brokers.find(({ id }) => id === partition!.leader)!.pid, 'SIGKILL')
    await write('second record')
    expect(await read()).toBe('first record\nsecond record')
    await expect(provision('status')).rejects.toMatchObject({ exitCode: 3 })

    await provision()
    await client.waitForIsr('hello', 3)
  } finally {
    await client.close()
    await provision('destroy', '--yes')
  }
}, 300_000)
