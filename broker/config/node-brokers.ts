/**
 * The ids, ports and folders of the brokers of one node (`broker.processes`). The broker and provisioning both compute
 * them here.
 *
 *   index   id              ports             log directories
 *   0       node.id         as configured     as configured               the first broker
 *   1       node.id + 1000  each + 1000       a folder broker.<id> in each   an extra broker
 *   2       node.id + 2000  each + 2000       the same
 */

/** A broker also keeps a part of a second core busy, with the kernel's work, its threads and its garbage. */
export const CORES_PER_BROKER = 2
const MAX_AUTOMATIC = 4

/** The number of brokers for `broker.processes=auto`. */
export function automaticProcesses(cores: number): number {
  return Math.max(1, Math.min(Math.floor(cores / CORES_PER_BROKER), MAX_AUTOMATIC))
}

/** A broker's own log directory for one entry of `log.dirs`. */
export function directoryOfBroker(directory: string, node: number, broker: number): string {
  return broker === node ? directory : `${directory.replace(/\/+$/, '')}/broker.${broker}`
}

/** The id of the extra broker that owns a folder with this name. Undefined for other names. */
export function brokerOfFolder(name: string): number | undefined {
  const id = /^broker\.([1-9]\d{3,9})$/.exec(name)?.[1]
  return id === undefined ? undefined : Number(id)
}
