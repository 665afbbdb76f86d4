/** Applications move in from Apache Kafka 2.8. */
/* oxlint-disable jest/expect-expect -- The imported functions have the assertions. */
import { jest } from '@jest/globals'

import { kafkaTools } from '../../setup/kafka-tools.ts'
import { kafkaWithZooKeeper } from '../../setup/kafka-with-zookeeper.ts'
import { wordCount } from '../../setup/word-count.ts'
import { MOVE_TIMEOUT_MS } from '../../support/moving-in.ts'
import { both, describeWith } from '../../support/requires.ts'
import { expectSecureMove } from './least-rights.ts'
import { expectLossFound } from './lost-records.ts'
import { expectSameLog } from './same-log.ts'
import { expectEachRecordOnce } from './under-fire.ts'
import { expectRightCounts } from './word-count.ts'

jest.setTimeout(MOVE_TIMEOUT_MS)

const needed = both(both(kafkaTools, wordCount), kafkaWithZooKeeper)
await describeWith(needed, 'a move from Kafka with ZooKeeper', ([[tools, program], withZooKeeper]) => {
  const release = { tools, withZooKeeper }
  test('keeps the batches, and message format 1 stops only its topic', () => expectSameLog(release))
  test('loses and repeats nothing, although mirrors and leaders are killed', () =>
    expectEachRecordOnce(release))
  test("keeps the counts of Java's word count", () => expectRightCounts(release, program))
  test('finds a loss at the source that compaction has covered', () => expectLossFound(release))
  test('works with TLS, SCRAM and the least rights', () => expectSecureMove(release))
})
