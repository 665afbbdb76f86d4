/** The one move from Apache Kafka for which CI has time. */
/* oxlint-disable jest/expect-expect -- The imported functions have the assertions. */
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { MOVE_TIMEOUT_MS } from '../../support/moving-in.ts'
import { describeWith } from '../../support/requires.ts'
import { expectSameLog } from './same-log.ts'

await describeWith(kafkaTools, 'a mirror of Apache Kafka', (tools) => {
  test('kafka-dump-log shows the same batches on both sides', () => expectSameLog({ tools }), MOVE_TIMEOUT_MS)
})
