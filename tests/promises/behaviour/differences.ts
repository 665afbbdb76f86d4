/** The accepted differences between a release and the version after it. A new release starts without any. */
import type { Edit } from './manuals.ts'
import type { Result } from './trial.ts'

export interface Difference {
  /** The fields of the result that differ. */
  readonly was?: Result
  readonly is?: Result
  /** The program stops with these words, until it gets the advised edits. The result is that of the edited program. */
  readonly stop?: { readonly words: string; readonly edits: readonly Edit[] }
  /** It must stand in CHANGELOG.md, above the section of the release. */
  readonly sentence: string
}

const AUTO_COMMIT: Edit = ["groupId: 'archive',", '$& autoCommit: true,']
const NEEDS_AUTO_COMMIT: Difference = {
  stop: { words: 'need the option autoCommit', edits: [AUTO_COMMIT] },
  sentence: 'Until then, the first poll throws.',
}

/** By release and scenario. Those of releases before the last one may be deleted. */
export const DIFFERENCES: Record<string, Record<string, Difference>> = {
  '0.6.0': {
    'own loop: a signal': NEEDS_AUTO_COMMIT,
    'own loop: an error': NEEDS_AUTO_COMMIT,
    'own loop in main().catch: an error': NEEDS_AUTO_COMMIT,
    'own loop that stops at once: a signal': NEEDS_AUTO_COMMIT,
    'own loop without commit(): a signal': NEEDS_AUTO_COMMIT,
    'own loop that polls once: a backlog': {
      stop: {
        words: 'need the option autoCommit',
        edits: [AUTO_COMMIT, [/\} finally/, 'await consumer.commit()\n$&']],
      },
      sentence: 'add `await consumer.commit()` after its work',
    },
    'run without options: a late start and an aborted transaction': {
      was: { early: false, aborted: true },
      is: { early: true, aborted: false },
      sentence: 'The default is now `earliest`.',
    },
  },
}
