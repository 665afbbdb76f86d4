/** Prometheus, promtool and Alertmanager, from the packages of Debian or Ubuntu. Tests start them; their services stay off. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'

import { aptInstall, aptUnusable } from './apt.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

/** The paths of the programs. */
export interface Prometheus {
  readonly prometheus: string
  readonly promtool: string
  readonly alertmanager: string
}

const PACKAGES = ['prometheus', 'prometheus-alertmanager']
const PROGRAMS: Prometheus = {
  prometheus: '/usr/bin/prometheus',
  promtool: '/usr/bin/promtool',
  alertmanager: '/usr/bin/prometheus-alertmanager',
}
/** Debian's packages ask this script whether they may start their services. */
const POLICY = '/usr/sbin/policy-rc.d'

async function find(): Promise<Availability<Prometheus>> {
  const missing = Object.values(PROGRAMS).filter((program: string) => !existsSync(program))
  return missing.length === 0
    ? { available: true, value: PROGRAMS }
    : {
        available: false,
        missing: `${missing.join(', ')} (Debian and Ubuntu: apt-get install ${PACKAGES.join(' ')})`,
      }
}

/** A machine that has its own policy keeps it. */
async function installWithoutServices(report: (line: string) => void): Promise<string | undefined> {
  const added = PACKAGES.filter((name) => !existsSync(`/usr/bin/${name}`))
  if (aptUnusable() !== undefined || existsSync(POLICY)) return aptInstall(PACKAGES, report)
  writeFileSync(POLICY, '#!/bin/sh\ncase "$*" in *prometheus*) exit 101 ;; esac\n', { mode: 0o755 })
  try {
    return await aptInstall(PACKAGES, report)
  } finally {
    rmSync(POLICY)
    // The packages also enable their services for the next boot.
    for (const name of added)
      rmSync(`/etc/systemd/system/multi-user.target.wants/${name}.service`, { force: true })
  }
}

export const prometheus: Prerequisite<Prometheus> = {
  name: 'prometheus',
  find,
  async ensure(report) {
    const found = await find()
    if (found.available) return found
    const failure = await installWithoutServices(report)
    return failure === undefined ? find() : { available: false, missing: `prometheus: ${failure}` }
  },
}
