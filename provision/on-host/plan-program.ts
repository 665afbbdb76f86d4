/**
 * Prints the settings and units with which a release's services are started. Each release has this program, so that other
 * checkouts can ask it. It reads what cluster.yaml says as JSON from stdin, and prints the texts for each node. Other versions
 * of brokerkit call it, so fields may only be added, and newer fields may be missing.
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'
import { json } from 'node:stream/consumers'

import { planNode, type ClusterSettings, type NodePlan } from '../plan/plan.ts'
import { unitTemplates } from '../release/unit-templates.ts'

/** One entry for each node, in the order of the nodes. */
export type Answer = readonly Pick<NodePlan, 'serverProperties' | 'quorumConfig' | 'units'>[]

const settings = (await json(process.stdin)) as ClusterSettings
const textOf = (name: string): Promise<string> =>
  readFile(path.join(import.meta.dirname, '../..', name), 'utf8')
const { id } = JSON.parse(await textOf('RELEASE')) as { id: string }
const etcdSha256 = /^(\S+) {2}bin\/etcd$/m.exec(await textOf('SHA256SUMS'))![1]!
const templates = unitTemplates()
const answer: Answer = settings.nodes.map((node) => {
  const { serverProperties, quorumConfig, units } = planNode(node, settings, { id, etcdSha256 }, templates)
  return { serverProperties, quorumConfig, units }
})
process.stdout.write(JSON.stringify(answer))
