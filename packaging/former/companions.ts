/** Names that earlier releases exported for the console and the worker. package.json leads their import paths here. */
import { CONNECT } from '../../provision/cluster-file/connectors.ts'
import { CONSOLE } from '../../provision/cluster-file/console.ts'
import { OUTPUT_FILES } from '../../provision/commands/host-layout.ts'
import type { Node } from '../../provision/hosts/node.ts'
import type { CompanionHost } from '../../provision/steps/companion.ts'
import { readOn, desiredOn } from '../../provision/steps/companions/host.ts'
import { lookAtCompanion } from '../../provision/steps/companions/look.ts'
import { consoleInstaller } from '../../provision/steps/console.ts'
import { workerInstaller } from '../../provision/steps/workers.ts'

export * from '../../provision/apply/companions.ts'
export * from '../../provision/commands/host-layout.ts'
export * from '../../provision/steps/console.ts'
export * from '../../provision/steps/workers.ts'
export type { CompanionName } from '../../provision/cluster-file/companions/list.ts'
export type {
  CompanionHost as ConsoleHost,
  FoundCompanion as FoundConsole,
} from '../../provision/steps/companion.ts'

type Hosts = readonly Pick<CompanionHost, 'found'>[]

export const COMPANIONS = { console: CONSOLE, connect: CONNECT }
export const ALL_OUTPUT_FILES = {
  ...OUTPUT_FILES,
  'console.service': CONSOLE.output,
  'connect.service': CONNECT.output,
}
export type LoggingUnit = keyof typeof ALL_OUTPUT_FILES
export const readConsole = (node: Node) => readOn(node, CONSOLE)
export const readWorker = (node: Node) => readOn(node, CONNECT)
export const keptWishes = (hosts: Hosts) => desiredOn(consoleInstaller, hosts)
export const keptWorkerWishes = (hosts: Hosts) => desiredOn(workerInstaller, hosts)
export const lookAtConsoles = lookAtCompanion.bind(undefined, consoleInstaller)
export const lookAtWorkers = lookAtCompanion.bind(undefined, workerInstaller)
