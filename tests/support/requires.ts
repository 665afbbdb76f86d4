/**
 * Tests that need a prerequisite. They run where it is available. Elsewhere they are skipped with a line that
 * says what is missing, or fail in CI.
 */
import type { Availability, Prerequisite } from '../setup/prerequisite.ts'

type Needed<T> = Pick<Prerequisite<T>, 'name' | 'find'>

/** Two prerequisites as one, for tests that need both. */
export function both<A, B>(first: Needed<A>, second: Needed<B>): Needed<readonly [A, B]> {
  return {
    name: `${first.name} and ${second.name}`,
    async find(): Promise<Availability<readonly [A, B]>> {
      const [a, b] = [await first.find(), await second.find()]
      if (!a.available) return a
      return b.available ? { available: true, value: [a.value, b.value] } : b
    },
  }
}

/**
 * `describe` for tests that need `prerequisite`. `define` gets its value. Without the prerequisite, the suite
 * is skipped with a line that names what is missing. In CI (CI=true), it is a failing test instead.
 */
export async function describeWith<T>(
  prerequisite: Needed<T>,
  title: string,
  define: (value: T) => void,
): Promise<void> {
  const found = await prerequisite.find()
  if (found.available) {
    describe(title, () => define(found.value))
  } else if (process.env['CI'] === 'true') {
    test(`${title}: ${prerequisite.name} is there`, () => {
      throw new Error(`${prerequisite.name} is missing: ${found.missing}. Type: npm run test:setup`)
    })
  } else {
    test.skip(`${title} (skipped: ${prerequisite.name} is missing: ${found.missing})`, () => {})
  }
}
