/** Builds the status of a mirror. */
import type { MirroredTopic, MirrorProblem, MirrorStatus } from '../../common/mirror.ts'

/** The topic is `orders`, and has no lag. */
export function mirrorStatus(
  topic: Partial<MirroredTopic> = {},
  ...problems: Partial<MirrorProblem>[]
): MirrorStatus {
  return {
    source: 'old:9092',
    sourceSeenAtMs: 0,
    topics: [
      { name: 'orders', state: 'copying', partitions: 2, lag: 0, lagMs: 0, isFirstCopy: false, ...topic },
    ],
    groups: { count: 0, copiedAtMs: null, late: [] },
    held: [],
    problems: problems.map((one) => ({ kind: 'unreachable', what: 'It fails.', remedy: 'Mend it.', ...one })),
    remarks: [],
  }
}
