/**
 * Finds secrets that could be lost. These findings depend on the control machine, not only on the cluster. They are
 * notices, because clients work.
 */
import { isKeyFile } from '../../broker/config/keys/broker-encryption.ts'
import { CERTIFICATE_FILES, CLIENT_CERTIFICATE_FILES } from '../commands/host-layout.ts'
import { dataKeysIn } from '../cluster/topic-keys.ts'
import { risksOf } from '../secrets/copies.ts'
import type { ClusterFacts } from './facts.ts'
import type { Finding } from '../../diagnosis/finding.ts'

/** `folder`: the cluster's folder on the control machine. */
export async function secretFindings(folder: string, { nodes, view }: ClusterFacts): Promise<Finding[]> {
  const firstIn = (file: string): string[] =>
    nodes.flatMap(({ host }) => host?.certificates.find(({ path }) => path === file)?.fingerprint ?? [])
  const topics = [...(view?.image?.topics.values() ?? [])]
  const named = new Set(topics.map(({ configs }) => configs.get('encryption.key')?.trim() ?? ''))
  const risks = await risksOf(folder, {
    authorities: firstIn(CERTIFICATE_FILES.trust),
    usersAuthorities: firstIn(CLIENT_CERTIFICATE_FILES.usersTrust),
    masterKeys: [...named].filter(isKeyFile),
    wrapping: dataKeysIn(view?.tree?.entries ?? []),
  })
  return risks.map((risk) => ({ ...risk, severity: 'notice', node: null }))
}
