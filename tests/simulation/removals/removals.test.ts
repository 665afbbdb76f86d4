/** Removals that cost release 0.5.0 more than the removed files. `npm run sim -- --removals` runs random ones. */
import { type Removal, RemovalsRun } from './removals-run.ts'

test.each<[string, Partial<Removal>]>([
  ['old files on one stopped replica', { victims: 1, rules: ['old files'] }],
  ['old segments on all replicas, also of __consumer_offsets', { rules: ['closed segments'] }],
  ['old segments, and later the indexes', { rules: ['old segments', 'indexes'] }],
  ['old segments on both in-sync replicas', { victims: 2, hasLaggard: true }],
  ['all files of two running brokers', { victims: 2, rules: ['all files'], when: 'running', topShare: 1 }],
  [
    'old files after a power cut',
    { victims: 2, rules: ['old files'], when: 'each killed', hasPowerCuts: true },
  ],
])(
  'both promises hold after the removal of %s',
  async (_name, removal) => {
    const usual = {
      victims: 3,
      rules: ['old segments'],
      when: 'all stopped',
      topShare: 0,
      hasLaggard: false,
    } as const
    const { violations } = await new RemovalsRun(3, undefined, { ...usual, ...removal }).run()
    expect(violations).toEqual([])
  },
  300_000,
)

test.each([21, 23, 70, 165, 247, 285, 1743792471, 1743792497])(
  'both promises hold with seed %i',
  async (seed) => {
    expect((await new RemovalsRun(seed).run()).violations).toEqual([])
  },
  300_000,
)
