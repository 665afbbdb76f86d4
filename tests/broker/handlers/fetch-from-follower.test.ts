/**
 * A consumer fetches from an offset beyond the end of a follower's log. Either the follower lags, or no replica has
 * the offset. A consumer that uses leader epochs asks the leader after OFFSET_OUT_OF_RANGE.
 */
import { fetch } from '../../../broker/handlers/fetch.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { CopyingReplica } from '../../support/copying-replica.ts'
import { askedPartition, fetchRequest } from '../../support/fetch-request.ts'

let leader: CopyingReplica
let follower: CopyingReplica

/** The follower has the first of three records. */
beforeEach(async () => {
  leader = await new CopyingReplica(1).open()
  follower = await new CopyingReplica(2).open()
  await leader.lead(1)
  await leader.write({ key: 'a', value: '1' })
  await follower.follow(leader)
  await follower.hasAllOf(leader)
  await follower.cutOff()
  for (const value of ['2', '3']) await leader.write({ key: 'a', value })
})

afterEach(async () => {
  await follower.close()
  await leader.close()
})

async function errorOf(
  replica: CopyingReplica,
  fetchOffset: number,
  currentLeaderEpoch = -1,
): Promise<string> {
  const request = fetchRequest('t', [askedPartition(0, { fetchOffset, currentLeaderEpoch })])
  const answer = (await fetch(request, { ...replica.context, apiVersion: 11 }))!
  return errorName(answer.responses[0]!.partitions[0]!.errorCode)
}

test('a lagging follower returns no records to a consumer without leader epochs', async () => {
  expect(await errorOf(follower, 3)).toBe('NONE')
})

test('a lagging follower returns OFFSET_OUT_OF_RANGE to a consumer with leader epochs', async () => {
  expect(await errorOf(follower, 3, 1)).toBe('OFFSET_OUT_OF_RANGE')
})

test('the leader and in-sync followers return OFFSET_OUT_OF_RANGE beyond their log end offset', async () => {
  expect(await errorOf(leader, 4)).toBe('OFFSET_OUT_OF_RANGE')
  await follower.follow(leader, { isr: [1, 2] })
  await follower.hasAllOf(leader)
  expect(await errorOf(follower, 4)).toBe('OFFSET_OUT_OF_RANGE')
})
