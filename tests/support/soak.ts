/** `npm run soak` runs tests with more seeds, and each client against clusters of one broker and of three. */
import process from 'node:process'

const SOAK_VARIABLE = 'BROKERKIT_SOAK'
export const isSoak = process.env[SOAK_VARIABLE] === 'true'

/** Random tests start from this seed. Only the soak draws a new one, and prints it. */
const SEED_VARIABLE = 'BROKERKIT_SEED'
export const SEED = Number(process.env[SEED_VARIABLE] ?? 2)

export function soakVariables(seed: number): Record<string, string> {
  return { [SOAK_VARIABLE]: 'true', [SEED_VARIABLE]: String(seed) }
}
