/** Java's exactly-once word count begins on Apache Kafka, and is killed. It ends on our cluster, with its state from the copied changelog. */
import { type Cluster, Consumer, Producer } from '../../../client/api.ts'
import type { JavaProgram } from '../../setup/word-count.ts'
import { Move, type Release } from '../../support/moving-in.ts'
import { JVM } from '../../support/tool-jvm.ts'
import { countsByWord, countsOf, line, WORDS_OF_LINE } from '../clients/kafka-streams/words.ts'

export async function expectRightCounts(
  release: Release,
  { java, classPath, mainClass }: JavaProgram,
): Promise<void> {
  await using move = await Move.start(release)
  await move.create({ name: 'lines', partitions: 2 }, { name: 'counts', partitions: 2 })
  await move.startMirror()
  const start = (bootstrap: string) =>
    move.run(java, [
      ...JVM,
      '-cp',
      classPath,
      mainClass,
      bootstrap,
      'app',
      'lines',
      'counts',
      `${move.folder}/state`,
      '-1',
    ])
  const lines: string[] = []
  const write = async (cluster: Cluster): Promise<void> => {
    const more = Array.from({ length: 10 }, (_, index) => line(lines.length + index))
    const producer = new Producer(cluster)
    await producer.sendAll(more.map((value, index) => ({ topic: 'lines', partition: index % 2, value })))
    await producer.close()
    lines.push(...more)
  }
  // It reads the copy all the time, also while the application runs at the source.
  await move.copied('counts')
  const reader = new Consumer(move.here, { readCommitted: true, autoOffsetReset: 'earliest' })
  reader.assign([0, 1].map((partition) => ({ topic: 'counts', partition })))
  const counts: string[] = []
  const hasRead = async (count: number): Promise<boolean> => {
    for (const { value } of await reader.poll({ timeoutMs: 20 })) counts.push(String(value))
    return counts.length >= count
  }
  try {
    const first = start(move.kafka.address)
    await move.until(() => write(move.there).then(() => hasRead(600)), 'counts arrive from the source')
    await first.end('SIGKILL')
    await write(move.there)
    const { topics } = await move.cutOver()
    expect(topics.map(({ name }) => name)).toEqual([
      'app-counts-changelog',
      'app-counts-repartition',
      'counts',
      'lines',
    ])
    await move.kafka.kill()
    start(move.ours.bootstrap.join())
    await write(move.here)
    await move.until(() => hasRead(lines.length * WORDS_OF_LINE), 'all words are counted')
    expect(countsByWord(counts)).toEqual(countsOf(lines))
  } finally {
    await reader.close()
  }
}
