import type { RequestContext } from '../../../broker/handlers/context.ts'
import { describeShareGroupOffsets } from '../../../broker/handlers/describe-share-group-offsets.ts'
import { answerEach } from '../../../broker/handlers/support/long-lists.ts'
import { RequestBudget } from '../../../broker/handlers/support/request-budget.ts'
import { EMPTY_IMAGE } from '../../../broker/metadata/image-fold.ts'
import { FULL_ACCESS } from '../../../broker/security/access.ts'

async function bytesTakenBy(work: (budget: RequestBudget) => unknown): Promise<number> {
  const budget = new RequestBudget()
  const take = budget.take.bind(budget)
  let taken = 0
  budget.take = (bytes) => {
    taken += bytes
    take(bytes)
  }
  await work(budget)
  budget.release()
  return taken
}

test('the response counts once against the memory of requests', async () => {
  const parts = {
    access: FULL_ACCESS,
    metadata: { image: EMPTY_IMAGE },
    groups: { sharesOf: () => ({ all: new Map() }) },
    shares: { settingsOf: () => ({ isPaused: false, delayMs: 0 }) },
  } as unknown as RequestContext
  const request = { groups: [{ groupId: 'workers', topics: [{ topicName: 'jobs', partitions: [0, 1, 2] }] }] }
  let groups: readonly unknown[] = []
  const taken = await bytesTakenBy(async (budget) => {
    groups = (await describeShareGroupOffsets(request, { ...parts, budget }))!.groups
  })
  expect(groups).toMatchObject([{ errorCode: 0, topics: [{ partitions: { length: 3 } }] }])
  expect(taken).toBe(await bytesTakenBy((budget) => answerEach({ budget }, groups, (group) => group)))
})
