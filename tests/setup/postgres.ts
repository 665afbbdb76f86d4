/** PostgreSQL's server, from the package of Debian or Ubuntu. Tests start their own servers; its service stays off. */
import { globSync } from 'node:fs'
import path from 'node:path'

import { aptInstallWithoutServices } from './apt.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

export interface Postgres {
  /** The folder of initdb, postgres and psql. */
  readonly bin: string
}

async function find(): Promise<Availability<Postgres>> {
  const newest = globSync('/usr/lib/postgresql/*/bin/initdb').sort().at(-1)
  return newest === undefined
    ? { available: false, missing: "PostgreSQL's server (Debian and Ubuntu: apt-get install postgresql)" }
    : { available: true, value: { bin: path.dirname(newest) } }
}

export const postgres: Prerequisite<Postgres> = {
  name: 'postgres',
  find,
  async ensure(report) {
    const found = await find()
    if (found.available) return found
    const failure = await aptInstallWithoutServices(['postgresql'], ['postgresql'], report)
    return failure === undefined ? find() : { available: false, missing: `postgres: ${failure}` }
  },
}
