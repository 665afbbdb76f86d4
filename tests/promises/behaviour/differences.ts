/** The accepted differences between a release and the version after it. A new release starts without any. */
import type { Result } from './trial.ts'

export interface Difference {
  /** The fields of the result that differ. */
  readonly was: Result
  readonly is: Result
  /** It must stand in CHANGELOG.md, above the section of the release. */
  readonly sentence: string
}

/** By release and scenario. Those of releases before the last one may be deleted. */
export const DIFFERENCES: Record<string, Record<string, Difference>> = {}
