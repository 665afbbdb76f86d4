/**
 * Links that the user kafka plants in its folders, to files of root. Every suite with hosts has them while it runs its
 * verbs. A verb that worked there as root would change those files.
 */
import type { ProvisionedHosts } from './provisioned-hosts.ts'

const TARGET = '/etc/planted'
const LINKS = {
  '/home/kafka/logs/meta.properties.new': `${TARGET}/file`,
  '/home/kafka/quorum/planted': TARGET,
  '/home/kafka/backups/planted': TARGET,
}
const UNTOUCHED = 'root 700\nroot 644\nsecret'

export async function plantLinks(trial: ProvisionedHosts): Promise<void> {
  const links = Object.entries(LINKS).map(([link, target]) => `ln -s ${target} ${link}`)
  const plant = `install -d -m 0700 ${TARGET}; echo secret > ${TARGET}/file
runuser -u kafka -- sh -ec '${links.join('; ')}; echo planted' 2>&1`
  for (const said of await Promise.all(trial.nodes.map((id) => trial.onHost(id, plant))))
    expect(said).toBe('planted')
}

/** A machine that has replaced a lost one has no such files. */
export async function expectTargetsUntouched(trial: ProvisionedHosts): Promise<void> {
  const look = `[ ! -e ${TARGET} ] || { stat -c '%U %a' ${TARGET} $(find ${TARGET} -mindepth 1); cat ${TARGET}/file; }`
  const [first, ...others] = await Promise.all(trial.nodes.map((id) => trial.onHost(id, look)))
  expect(first).toBe(UNTOUCHED)
  for (const found of others) expect([UNTOUCHED, '']).toContain(found)
}
