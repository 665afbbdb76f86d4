/** pg_repack, from the package of Debian or Ubuntu that fits PostgreSQL's server. */
import { existsSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { aptInstallWithoutServices } from './apt.ts'
import { postgres } from './postgres.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

async function find(): Promise<Availability<string>> {
  const server = await postgres.find()
  if (!server.available) return server
  const file = path.join(server.value.bin, 'pg_repack')
  return existsSync(file)
    ? { available: true, value: file }
    : {
        available: false,
        missing: 'pg_repack (Debian and Ubuntu: apt-get install postgresql-VERSION-repack)',
      }
}

export const pgRepack: Prerequisite<string> = {
  name: 'pg_repack',
  find,
  async ensure(report) {
    const [server, found] = [await postgres.ensure(report), await find()]
    if (!server.available || found.available) return found
    const name = `postgresql-${path.basename(path.dirname(server.value.bin))}`
    // The newest build would upgrade the server. pg_upgrade then refuses a newer major version of an earlier date.
    const { stdout: installed } = await execa('dpkg-query', ['-W', '-f=${Version}', name], { reject: false })
    const { stdout: builds } = await execa('apt-cache', ['madison', `${name}-repack`], { reject: false })
    let failure: string | undefined = `apt has no ${name}-repack`
    for (const [, version] of builds.matchAll(/^[^|\n]*\| *(\S+)/gm))
      failure &&= await aptInstallWithoutServices(
        [`${name}=${installed}`, `${name}-repack=${version}`],
        ['postgresql'],
        report,
      )
    return failure === undefined ? find() : { available: false, missing: `pg_repack: ${failure}` }
  },
}
