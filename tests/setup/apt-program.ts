/** A program from a package of Debian or Ubuntu. */
import { execa } from 'execa'

import { aptInstall } from './apt.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

/** Its value is the version. */
export function aptProgram(name: string, aptPackage = name): Prerequisite<string> {
  async function find(): Promise<Availability<string>> {
    const { failed, stdout } = await execa(name, ['--version'], { reject: false })
    return failed
      ? { available: false, missing: `the program ${name} (apt-get install ${aptPackage})` }
      : { available: true, value: stdout }
  }
  return {
    name,
    find,
    async ensure(report) {
      const found = await find()
      if (found.available) return found
      const failure = await aptInstall([aptPackage], report)
      return failure === undefined ? find() : { available: false, missing: failure }
    },
  }
}
