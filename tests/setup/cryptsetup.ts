/** cryptsetup, from the package of Debian or Ubuntu. It formats volumes and checks keys even on a kernel without dm-crypt. */
import { execa } from 'execa'

import { aptInstall } from './apt.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

async function find(): Promise<Availability<string>> {
  const { failed, stdout } = await execa('cryptsetup', ['--version'], { reject: false })
  return failed
    ? { available: false, missing: 'the program cryptsetup (apt-get install cryptsetup-bin)' }
    : { available: true, value: stdout }
}

/** Its value is the version. */
export const cryptsetup: Prerequisite<string> = {
  name: 'cryptsetup',
  find,
  async ensure(report) {
    const found = await find()
    if (found.available) return found
    const failure = await aptInstall(['cryptsetup-bin'], report)
    return failure === undefined ? find() : { available: false, missing: failure }
  },
}
