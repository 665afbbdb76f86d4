/** The accepted differences between a release and the version after it. A new release starts without any. */
import type { Result } from './trial.ts'

export interface Difference {
  /** The fields of the result that differ. */
  readonly was: Result
  readonly is: Result
  /** It must stand in CHANGELOG.md, above the section of the release. */
  readonly sentence: string
}

const SKIPS_NO_MORE: Difference = {
  was: { skipped: 280, repeated: 0 },
  is: { skipped: 0, repeated: 20 },
  sentence:
    'A plain `close()` no longer commits the rest of a poll after a signal, an abort, a `break` or a caught error in the loop.',
}

/** By release and scenario. Those of releases before the last one may be deleted. */
export const DIFFERENCES: Record<string, Record<string, Difference>> = {
  f7c6d63b: {
    'join: a backfill of old customers': {
      was: { joinsMeanwhile: false },
      is: { joinsMeanwhile: true },
      sentence: 'a backfill of a joined table no longer stops the stream.',
    },
    'join: orders just older than their customers': {
      was: { joinsMost: false },
      is: { joinsMost: true },
      sentence: 'a live record joins a new row that was written before it',
    },
    'own loop that stops at once: a signal': SKIPS_NO_MORE,
    'own loop in main().catch: an error': {
      ...SKIPS_NO_MORE,
      was: { skipped: 281, repeated: 0 },
      is: { skipped: 0, repeated: 19 },
    },
    'own loop without commit(): a signal': {
      was: { repeated: 0 },
      is: { repeated: 300 },
      sentence: 'A poll comes again after a signal or an abort, even if the loop has finished it.',
    },
  },
}
