/**
 * Runs on a node, each night by quorum-defrag.timer. Defragments the node's own quorum member if that is worth it.
 *
 *   node defragment.ts SERVER.PROPERTIES QUORUM.JSON
 *
 * Prints one line of JSON (Defragmentation). On an error, prints the reason and exits with 1.
 */
import { readFileSync } from 'node:fs'

import { EtcdTransport } from '../../broker/metadata/drivers/etcd-transport.ts'
import { parseQuorumConnect } from '../../broker/metadata/open-store.ts'
import { quorumCertificates } from '../../broker/metadata/quorum-certificates.ts'
import { silentLogger } from '../../common/runtime/logger.ts'
import { defragmentMember, type Defragmentation } from './defragmentation.ts'
import { printOutcome, readConfig } from './open-quorum.ts'

async function defragment([properties, quorum]: readonly string[]): Promise<Defragmentation> {
  if (properties === undefined || quorum === undefined)
    throw new Error('usage: defragment.ts SERVER.PROPERTIES QUORUM.JSON')
  const config = readConfig(properties)
  const settings = JSON.parse(readFileSync(quorum, 'utf8')) as { 'advertise-client-urls': string }
  const transport = new EtcdTransport(quorumCertificates(config, silentLogger))
  const { members } = parseQuorumConnect(config.get('quorum.connect') ?? '')
  return defragmentMember({ transport, members, own: new URL(settings['advertise-client-urls']).host })
}

await printOutcome(() => defragment(process.argv.slice(2)))
