/** MariaDB's server, from the package of Debian or Ubuntu. The core package has the programs and no service. */
import { existsSync } from 'node:fs'

import { aptInstall } from './apt.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

export interface Mariadb {
  readonly server: string
  readonly installer: string
}

const PROGRAMS: Mariadb = { server: '/usr/sbin/mariadbd', installer: '/usr/bin/mariadb-install-db' }

async function find(): Promise<Availability<Mariadb>> {
  return existsSync(PROGRAMS.server) && existsSync(PROGRAMS.installer)
    ? { available: true, value: PROGRAMS }
    : {
        available: false,
        missing: "MariaDB's server (Debian and Ubuntu: apt-get install mariadb-server-core)",
      }
}

export const mariadb: Prerequisite<Mariadb> = {
  name: 'mariadb',
  find,
  async ensure(report) {
    const found = await find()
    if (found.available) return found
    const failure = await aptInstall(['mariadb-server-core', 'mariadb-client-core'], report)
    return failure === undefined ? find() : { available: false, missing: `mariadb: ${failure}` }
  },
}
