/** Runs the diagnosis of `doctor` on the facts of one host and of the quorum, for the alerts. */
import { parseProperties } from '../../common/properties/properties-file.ts'
import type { ConsoleSettings } from '../../console/settings.ts'
import { isHostFinding, type HostReport } from '../../diagnosis/host-report.ts'
import { viewFromAny } from '../cluster/cluster-view.ts'
import { readFile } from '../commands/files.ts'
import { BROKER_UNIT, CONFIG_FILES, QUORUM_UNIT } from '../commands/host-layout.ts'
import type { Host } from '../ssh/host.ts'
import { diagnose } from './diagnosis.ts'
import { isSeen, softwareOf, type ClusterFacts, type SeenNode } from './facts.ts'
import { gatherHost } from './gather-host.ts'
import { outageCauses } from './outage-causes.ts'
import { scrub, secretsIn } from './scrub.ts'
import { hasEnded } from './service-problems.ts'
import { hasRecentBackup } from './backup-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import { run } from '../../diagnosis/steps.ts'

export async function checkHost(
  host: Host,
  { name, nodes, self }: Pick<ConsoleSettings, 'name' | 'nodes' | 'self'>,
): Promise<HostReport> {
  const own = nodes.find(({ id }) => id === self!.id)!
  const node = { host, inventory: { ...own, name, sshHost: '', sshPort: 0, sshUser: '', hostKeys: [] } }
  const [found, view, settings] = await Promise.all([
    gatherHost(node, nodes),
    viewFromAny([node], nodes),
    host.attempt(readFile(CONFIG_FILES[BROKER_UNIT])),
  ])
  const places = nodes.map(({ id, address, ssh = `ssh ${address}` }) => {
    return {
      id,
      name,
      address,
      ssh,
      internet: [],
      unreachable: undefined,
      host: id === own.id ? found : undefined,
    }
  })
  return hostReportOf(
    { cluster: name, nowMs: Date.now(), nodes: places, view, minInsyncReplicas: 1, drift: null },
    secretsIn(parseProperties(settings.stdout)),
  )
}

/** `facts` has one host. Findings quote its logs, which may have secrets. */
export function hostReportOf(facts: ClusterFacts, secrets: readonly string[]): HostReport {
  const node = facts.nodes.find(isSeen)!
  // A line that was shortened may end in a part of a secret.
  const clean = (text: string): string => scrub(text, secrets).replaceAll(/\S+…/g, '…')
  return {
    atMs: facts.nowMs,
    software: softwareOf(node.host),
    hasEnded: hasEnded(node, BROKER_UNIT) || hasEnded(node, QUORUM_UNIT),
    hasRecentBackup: hasRecentBackup(node),
    causes: outageCauses(node, facts),
    findings: [...diagnose(facts), ...(facts.view === undefined ? withoutView(node) : [])]
      .filter((finding) => isHostFinding(finding) || finding.kind === 'check-failed')
      .filter(({ severity }) => severity !== 'notice')
      .map(({ evidence: _evidence, ...finding }) => ({ ...finding, problem: clean(finding.problem) })),
  }
}

/** A quorum that does not answer still gives a view. So the program that asks it has failed. */
function withoutView(node: SeenNode): Finding[] {
  const text = `the host checks on node ${node.id} cannot run the program that reads the quorum`
  return findingsOf([{ kind: 'check-failed', node, text, ...run('npm run provision -- doctor') }], {
    kind: 'hosts',
    nodes: [node],
  })
}
