/** Network and mount namespaces of a test's own. They need root and iproute2. */
import { namespacesUnusable } from '../chaos/namespaces.ts'
import { aptInstall } from './apt.ts'
import type { Availability, Prerequisite } from './prerequisite.ts'

async function find(): Promise<Availability<void>> {
  const missing = await namespacesUnusable()
  return missing === undefined ? { available: true, value: undefined } : { available: false, missing }
}

export const namespaces: Prerequisite<void> = {
  name: 'network namespaces',
  find,
  async ensure(report) {
    if (!(await find()).available) await aptInstall(['iproute2'], report)
    return find()
  },
}
