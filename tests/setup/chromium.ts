/** Chromium, for the tests of the console's page. Debian's headless shell opens a window with a third of the work. */
import { execa } from 'execa'

import { aptInstall } from './apt.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

export interface Chromium {
  readonly path: string
}

async function find(): Promise<Availability<Chromium>> {
  const { stdout: path } = await execa(
    'sh',
    [
      '-c',
      'command -v chromium-headless-shell || command -v chromium || command -v chromium-browser || command -v google-chrome',
    ],
    { reject: false },
  )
  return path
    ? { available: true, value: { path } }
    : { available: false, missing: 'the program chromium (Debian: apt-get install chromium-headless-shell)' }
}

export const chromium: Prerequisite<Chromium> = {
  name: 'chromium',
  find,
  async ensure(report) {
    const found = await find()
    if (found.available) return found
    const failure = await aptInstall(['chromium-headless-shell'], report)
    return failure === undefined ? find() : { available: false, missing: `chromium: ${failure}` }
  },
}
