/**
 * Kafka's VerifiableProducer writes, its TransactionalMessageCopier copies with random aborts, and its VerifiableConsumer reads
 * the copies. Each of our brokers and mirrors gets a kill -9 meanwhile. Then all three tools move over, with work left.
 */
import { createInterface } from 'node:readline'

import { Move, offsetsIn, type Program, type Release } from '../../support/moving-in.ts'
import { JVM } from '../../support/tool-jvm.ts'

export async function expectEachRecordOnce(release: Release): Promise<void> {
  await using move = await Move.start(release, { target: { overrides: { 'min.insync.replicas': '2' } } })
  const { ours, here, there } = move
  await move.create({ name: 'input', partitions: 3 }, { name: 'output', partitions: 3 })
  const mirrors = await Promise.all(ours.ids.map((id) => move.startMirror(id)))
  const chain = new Chain(release, move)
  const grows = async (cluster: Move['here'], topic: string): Promise<void> => {
    const goal = (await offsetsIn(there, topic)) + 30
    await chain.until(async () => (await offsetsIn(cluster, topic)) > goal, `${topic} has ${goal} offsets`)
  }

  const before = chain.start(move.kafka.address, 1)
  await chain.until(() => chain.read.length > 0, 'the consumer reads at the source')
  for (const [index, id] of ours.ids.entries()) {
    await grows(here, 'output')
    await mirrors[index]!.end('SIGKILL')
    await grows(here, 'input')
    await move.startMirror(id)
    await ours.kill(id)
    await grows(here, 'input')
    await ours.start(id)
    await chain.until(async () => {
      const { topics } = await here.metadata(null)
      return topics.every(({ partitions }) => partitions.every(({ isrNodes }) => isrNodes.length === 3))
    }, `broker ${id} is in sync`)
  }
  await before.consumer.end('SIGTERM')
  await grows(there, 'output')
  await chain.stopCopier()
  await grows(there, 'input')
  await before.producer.end('SIGTERM')
  const sentThere = chain.sent.length
  expect(chain.read.length).toBeLessThan(sentThere)

  await move.copied('input', 'output')
  expect((await move.command('verify')).problems).toEqual([])
  expect(await move.cutOver()).toMatchObject({
    groups: ['copier', 'reader'],
    doubtfulGroups: [],
    aborted: [],
  })
  await move.kafka.kill()

  const after = chain.start(ours.bootstrap.join(), 2)
  await chain.until(() => chain.sent.length > sentThere + 200, 'the producer writes here')
  await after.producer.end('SIGTERM')
  // On a slow machine, the copier's backlog has grown all the time.
  const count = (): number => new Set(chain.read).size
  for (let had = count(); had < chain.sent.length; had = count())
    await chain.until(
      () => count() > had,
      `the consumer has more than ${had} of ${chain.sent.length} records`,
    )
  await chain.stopCopier()
  await after.consumer.end('SIGTERM')
  expect(chain.read.toSorted()).toEqual(chain.sent.toSorted())
}

class Chain {
  /** The acknowledged values. */
  readonly sent: string[] = []
  readonly read: string[] = []
  readonly #release: Release
  readonly #move: Move
  #bootstrap = ''
  #copier: Program | undefined

  constructor(release: Release, move: Move) {
    this.#release = release
    this.#move = move
  }

  start(bootstrap: string, prefix: number): Record<'producer' | 'consumer', Program> {
    this.#bootstrap = bootstrap
    this.#startCopier()
    const settings = { 'enable.idempotence': 'true', retries: '1000', 'isolation.level': 'read_committed' }
    const common = ['--bootstrap-server', bootstrap, '--command-config', this.#move.file('tools', settings)]
    return {
      producer: this.#run(
        'VerifiableProducer',
        `--topic input --throughput 25 --repeating-keys 30 --value-prefix ${prefix}`,
        common,
      ),
      consumer: this.#run('VerifiableConsumer', '--topic output --group-id reader --verbose', common),
    }
  }

  /** The copier ends when it has copied what was there at its start. So this starts it again. */
  until(condition: () => boolean | Promise<boolean>, what: string): Promise<void> {
    return this.#move.until(() => {
      if (this.#copier?.child.exitCode === 0) this.#startCopier()
      return condition()
    }, what)
  }

  async stopCopier(): Promise<void> {
    await this.#copier!.end('SIGTERM')
    this.#copier = undefined
  }

  #startCopier(): void {
    this.#copier = this.#run(
      'TransactionalMessageCopier',
      '--input-topic input --input-partition 0 --output-topic output --consumer-group copier --transactional-id copier ' +
        '--group-mode --use-group-metadata --enable-random-aborts --transaction-size 20',
      ['--broker-list', this.#bootstrap],
    )
  }

  #run(tool: string, line: string, more: readonly string[]): Program {
    const { java, classPath } = this.#release.tools
    const main = `org.apache.kafka.tools.${tool}`
    const program = this.#move.run(java, [...JVM, '-cp', classPath, main, ...line.split(' '), ...more])
    createInterface({ input: program.child.stdout! }).on('line', (text) => {
      const { name, value } = JSON.parse(text) as { name?: string; value: string }
      if (name === 'producer_send_success') this.sent.push(value)
      if (name === 'record_data') this.read.push(value)
    })
    return program
  }
}
