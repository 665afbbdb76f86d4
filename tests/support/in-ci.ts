/** Runs work that makes a key, as a CI job would. */
import process from 'node:process'

import { jest } from '@jest/globals'

/** Expects the refusal, and checks `nothingMade`. Then sets the variable that the refusal names, and runs `work` again. */
export async function afterRefusalInCi<T>(work: () => Promise<T>, nothingMade: () => unknown): Promise<T> {
  const env = jest.replaceProperty(process, 'env', {
    ...process.env,
    CI: 'true',
    BROKERKIT_JOB_KEEPS_KEYS: '',
  })
  try {
    const refusal = await work().then(() => 'not refused', String)
    expect(refusal).toContain('was not made, because it would be lost at the end of this CI job')
    await nothingMade()
    const [, name, value] = /set (\w+)=(\w+)$/.exec(refusal)!
    process.env[name!] = value
    return await work()
  } finally {
    env.restore()
  }
}
