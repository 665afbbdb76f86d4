/** Collects the facts about security from one host. Changes nothing. */
import { parseProperties } from '../../common/properties/properties-file.ts'
import { unsecuredClientsOn } from '../cluster/unsecured-clients.ts'
import type { PlannedNode } from '../cluster-file/inventory.ts'
import { lookForBlocked } from '../commands/addresses.ts'
import { readFile } from '../commands/files.ts'
import { BROKER_UNIT, BROKERS_PORT, CONFIG_FILES, OUTPUT_FILES } from '../commands/host-layout.ts'
import { askSecurityWords } from '../commands/last-words.ts'
import { parseLastWords } from '../commands/log-line.ts'
import type { Node } from '../hosts/node.ts'
import { securityModeOf } from '../plan/security.ts'
import type { SecurityFacts } from './facts.ts'

export async function lookAtSecurity(node: Node, nodes: readonly PlannedNode[]): Promise<SecurityFacts> {
  const { host, inventory } = node
  const [file, words, unsecured] = await Promise.all([
    host.attempt(readFile(CONFIG_FILES[BROKER_UNIT])),
    host.run(askSecurityWords(OUTPUT_FILES[BROKER_UNIT])),
    unsecuredClientsOn([node]).catch(() => undefined),
  ])
  const mode = file.exitCode === 0 ? securityModeOf(parseProperties(file.stdout)) : undefined
  const found = { mode, unsecured, words: parseLastWords(BROKER_UNIT, words.stdout) }
  if (mode === undefined || mode === 'none') return { ...found, unreached: [] }
  const others = nodes.filter(({ id }) => id !== inventory.id).map(({ address }) => address)
  const { stdout } = await host.run(lookForBlocked(BROKERS_PORT, others, { mustListen: true }))
  return { ...found, unreached: stdout.split('\n').filter((address) => address !== '') }
}
