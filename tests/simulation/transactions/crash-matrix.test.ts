/**
 * Crashes each participant of a transaction at each of its steps: during the step and after it. A normal run makes all
 * crashes during a step and a third of those after a step. `npm run soak` makes all
 * crashes.
 */
import { deathsAmong } from '../../support/deaths.ts'
import { AFTERWARDS, type Crash, CrashRun, IMPLIED, STEPS, VICTIMS } from './crash-run.ts'
import { TRANSACTION_TIMEOUT_MS } from './transactional-producer.ts'

/** The coordinator needs this time to notice the timeout, and a partition to get a new leader. */
const GRACE_MS = 8_000
const COMMITTED = ['first-0', 'first-1']

/** In real time, on a busy machine. */
const TIMEOUT_MS = 240_000

const VERSIONS = [1, 2] as const
const MOMENTS = ['during', 'after'] as const

const crashes: Crash[] = VERSIONS.flatMap((version) =>
  STEPS.filter((step) => version === 1 || !IMPLIED.includes(step)).flatMap((step) =>
    MOMENTS.flatMap((moment) =>
      // The next coordinator acts on a decision, so these victims need the step that makes one.
      VICTIMS.filter((victim) => step === 'commit' || !victim.endsWith('the next one')).map((victim) => ({
        version,
        step,
        moment,
        victim,
      })),
    ),
  ),
)

const chosen = new Set(deathsAmong(crashes.length))

test.each(
  crashes
    .map((crash, at) => ({ ...crash, seed: at + 1 }))
    .filter(({ moment, seed }) => moment === 'during' || chosen.has(seed)),
)(
  'transaction version $version stays atomic when $victim is killed $moment "$step"',
  async ({ seed, ...crash }) => {
    const { told, read, offset, openMs, violations } = await new CrashRun(crash, seed).run()
    expect(violations).toEqual([])
    // The transaction and its offsets are there as a whole or not at all. The next producer of the transactional id can
    // go on.
    const isThere = read[0]!.length > 1
    const before = isThere ? COMMITTED : []
    expect({ read, offset }).toEqual({
      read: [0, 1].map((at) => [...before.slice(at, at + 1), AFTERWARDS]),
      offset: isThere ? 17 : -1,
    })
    if (told === 'done') expect(isThere).toBe(true)
    const asked = !crash.victim.startsWith('the producer') || crash.step === 'commit'
    if (!asked) expect(isThere).toBe(false)
    // The crash of a broker never aborts the transaction. The producer tries again until the transaction is done.
    if (!crash.victim.startsWith('the producer')) expect(told).toBe('done')
    expect(openMs).toBeLessThan(TRANSACTION_TIMEOUT_MS + GRACE_MS)
  },
  TIMEOUT_MS,
)
