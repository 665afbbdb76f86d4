import { StateLimits } from '../../../../broker/config/state-limits.ts'
import { loadConfig } from '../../../../broker/config/config.ts'
import { LogProducers } from '../../../../broker/storage/log/log-producers.ts'
import { ProducerState } from '../../../../broker/storage/log/producer-state.ts'
import { BatchView } from '../../../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../../../common/protocol/record-codec.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'

const batchOf = (producerId: number, isTransactional = false): BatchView =>
  new BatchView(
    encodeBatch([{ timestamp: 1, key: null, value: null }], {
      producerId,
      producerEpoch: 0,
      baseSequence: 0,
      isTransactional,
    }),
  )

test('a job that leaks producers harms only its own partition, and only until they have been idle for an hour', () => {
  let nowMs = 0
  const clock = { ...systemClock, monotonicMs: () => nowMs }
  const { logger, lines } = recordingLogger()
  const config = loadConfig({
    'node.id': '1',
    'quorum.connect': '127.0.0.1:2379',
    'state.limits.heap.bytes': '2000000',
  })
  const limits = new StateLimits({ config, clock, logger })
  const partitionWith = (count: number): LogProducers => {
    const state = new ProducerState()
    for (let id = 0; id < count; id += 1) state.update(batchOf(id))
    return new LogProducers({ state: () => state, expirationMs: () => 86_400_000, limits, clock, logger })
  }
  const [leaking, other] = [partitionWith(1_050), partitionWith(3)]
  limits.watch('producer_ids', () => [leaking.use, other.use])
  expect(() => leaking.mustHaveRoomFor(batchOf(9_999))).toThrow('POLICY_VIOLATION')
  leaking.mustHaveRoomFor(batchOf(9_999, true))
  other.mustHaveRoomFor(batchOf(9_999))
  const left = [0, 59, 60].map((minutes) => {
    nowMs = minutes * 60_000
    for (const one of [leaking, other]) one.expire()
    return leaking.use.entries + other.use.entries
  })
  expect(left).toEqual([1_053, 1_053, 3])
  expect(lines.at(-1)).toMatchObject({ level: 'warn', fields: { producers: 1_050 } })
})
