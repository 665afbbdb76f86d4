/**
 * Checks what is left of a log after a power loss at one change of a seeded workload. `npm run crash` tries more
 * seeds.
 */
import { changesOf, checkCrash } from '../../support/crash-check.ts'

const STEPS = 60

// Seeds that have found faults, and one seed with every change tried.
test.each([
  { seed: 2, every: 1 },
  { seed: 3, every: 7 },
  { seed: 15, every: 9 },
  { seed: 16, every: 11 },
])(
  'seed $seed: a power loss leaves all flushed records, no gaps, and indexes that match them',
  async ({ seed, every }) => {
    const changes = await changesOf(seed, STEPS)
    expect(changes).toBeGreaterThan(300)
    for (let crashAt = 0; crashAt <= changes; crashAt += every)
      await checkCrash({ seed, steps: STEPS, crashAt })
  },
  240_000,
)

test.each([
  // The power fails during a segment replacement, and again while the log undoes it.
  { seed: 3, crashAt: 588 },
  // A segment is rolled right after a flush that has not covered its indexes.
  { seed: 15, crashAt: 270 },
  { seed: 6, crashAt: 340 },
  // The first aborted transaction of a segment creates its transaction index.
  { seed: 12, crashAt: 347 },
  // The log is truncated to the middle of a batch.
  { seed: 13, crashAt: 111 },
])('seed $seed: the log recovers from a power loss at change $crashAt', async ({ seed, crashAt }) => {
  await expect(checkCrash({ seed, steps: STEPS, crashAt })).resolves.toBeUndefined()
})
