/** Prometheus, promtool and Alertmanager, from the packages of Debian or Ubuntu. Tests start them; their services stay off. */
import { existsSync } from 'node:fs'

import { aptInstallWithoutServices } from './apt.ts'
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

async function find(): Promise<Availability<Prometheus>> {
  const missing = Object.values(PROGRAMS).filter((program: string) => !existsSync(program))
  return missing.length === 0
    ? { available: true, value: PROGRAMS }
    : {
        available: false,
        missing: `${missing.join(', ')} (Debian and Ubuntu: apt-get install ${PACKAGES.join(' ')})`,
      }
}

export const prometheus: Prerequisite<Prometheus> = {
  name: 'prometheus',
  find,
  async ensure(report) {
    const found = await find()
    if (found.available) return found
    const failure = await aptInstallWithoutServices(PACKAGES, PACKAGES, report)
    return failure === undefined ? find() : { available: false, missing: `prometheus: ${failure}` }
  },
}
