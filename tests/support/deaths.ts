/** The commands at which a run is to die, for tests in which the next run completes it. */
import { isSoak } from './soak.ts'

const STEP = 3

/**
 * With `npm run soak`, every command. Otherwise every third command, and always the
 * first and the last.
 */
export function deathsAmong(commands: number): number[] {
  const all = Array.from({ length: commands }, (_unused, index) => index + 1)
  return all.filter((command) => isSoak || command % STEP === 0 || command === 1 || command === commands)
}
