/** A client needs no right to be refused, so a refusal must be cheap. */
import { alterConfigs } from '../../../../broker/handlers/alter-configs.ts'
import { produce } from '../../../../broker/handlers/produce.ts'
import { errorName } from '../../../../common/protocol/errors.ts'
import { ZERO_UUID } from '../../../../common/protocol/schema.ts'
import { type Access, FULL_ACCESS } from '../../../../broker/security/access.ts'
import { useBroker } from '../../../support/use-broker.ts'

const NO_ACCESS: Access = { allows: () => false, has: () => false, allowsAny: () => false, revision: 0 }
const broker = useBroker()

test.each([
  ['TOPIC_AUTHORIZATION_FAILED', NO_ACCESS],
  ['UNKNOWN_TOPIC_OR_PARTITION', FULL_ACCESS],
])('%s does not repeat a very long name for each partition', async (error, access) => {
  const topic = {
    name: 'x'.repeat(32_000),
    topicId: ZERO_UUID,
    partitionData: [
      {
        index: 0,
        records: null,
        expectedOffset: -1,
        expectedLeaderEpoch: -1,
        mirrorState: '',
        logStartOffset: -1,
      },
    ],
  }
  const request = { transactionalId: null, acks: 1, timeoutMs: 1000, topicData: [topic] }
  const response = await produce(request, { ...broker.context(9), access })
  const { errorCode, errorMessage } = response!.responses[0]!.partitionResponses[0]!
  expect(errorName(errorCode)).toBe(error)
  expect(errorMessage!.length).toBeLessThan(400)
})

test.each([
  [10_000, 'TOPIC_AUTHORIZATION_FAILED'],
  [10_001, 'POLICY_VIOLATION'],
])('the search for repeated settings does not compare each pair of %i', async (length, error) => {
  const configs = Array.from({ length }, (_, index) => ({ name: `key.${index}`, value: '' }))
  const request = { resources: [{ resourceType: 2, resourceName: 't', configs }], validateOnly: false }
  const before = process.threadCpuUsage()
  const response = await alterConfigs(request, { ...broker.context(2), access: NO_ACCESS })
  expect(process.threadCpuUsage(before).user / 1000).toBeLessThan(100)
  expect(errorName(response!.responses[0]!.errorCode)).toBe(error)
})

test('whoever names a dead-letter topic needs Write on it, because the broker writes with its own rights', async () => {
  const access: Access = {
    ...FULL_ACCESS,
    allows: (_operation, type, name) => type === 'Group' || name === 'dlq.own',
  }
  const name = async (value: string): Promise<string> => {
    const configs = [{ name: 'errors.deadletterqueue.topic.name', value }]
    const request = { resources: [{ resourceType: 32, resourceName: 'g', configs }], validateOnly: true }
    return errorName((await alterConfigs(request, { ...broker.context(2), access }))!.responses[0]!.errorCode)
  }
  expect([await name('dlq.foreign'), await name('dlq.own')]).toEqual(['TOPIC_AUTHORIZATION_FAILED', 'NONE'])
})
