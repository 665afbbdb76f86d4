/**
 * Removes a cluster from its hosts: services, units, settings, releases and kernel values. Records and the quorum's
 * data stay, with the user that owns them, the key of their volume and the master keys of their topics, unless
 * `deleteData` is set. The audit log always stays.
 *
 * It looks first, like everything that changes hosts. So the next run completes a killed one, and a run after that
 * changes nothing.
 */
import path from 'node:path'

import { systemClock } from '../../common/runtime/clock.ts'
import { removeCompanionUser } from '../commands/companion.ts'
import { audited } from '../hosts/audit.ts'
import { ALL_LOG_FOLDERS, logFoldersOf } from '../commands/data-disks.ts'
import { KEY_FILE } from '../commands/encryption.ts'
import { KERNEL_BEFORE, restoreKernel } from '../commands/kernel.ts'
import * as removal from '../commands/removal.ts'
import { KEYS_FOLDER, leaveMasterKeys, LEFT_KEYS_FOLDER } from '../commands/topic-keys.ts'
import { UNIT_FOLDER } from '../commands/units.ts'
import * as users from '../commands/users.ts'
import { describeDifference, type Difference, type Pending } from '../plan/difference.ts'
import { settingsOf, whileLocked, type HostsTarget } from '../hosts/fleet.ts'
import { COMPANIONS } from '../cluster-file/companions/list.ts'
import { FOOTPRINT } from './footprint.ts'
import type { HostsOptions } from './planned-hosts.ts'
import type { Progress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { lookForErasure } from '../steps/encryption.ts'
import { stopWhereRunning } from '../steps/services.ts'
import { KERNEL_FILES } from '../steps/kernel.ts'
import type { Node } from '../hosts/node.ts'
import { unitState } from '../steps/unit-states.ts'
import { withHosts } from './with-hosts.ts'

export interface DestroyOptions extends HostsOptions {
  readonly deleteData: boolean
  /** Called once it is known what would be removed, and before anything is. */
  readonly confirm: (cluster: string) => Promise<boolean>
  /** Called after that, if records would be deleted. It can refuse. */
  readonly beforeDeletion?: (nodes: readonly Node[]) => Promise<void>
  /** Called when all units have stopped, and before anything is removed. It can refuse. */
  readonly afterStop?: () => Promise<void>
}

export interface DestroyHostsResult {
  readonly cluster: string
  readonly changes: readonly Difference[]
  /** Descriptions of what stays on the hosts. */
  readonly left: readonly string[]
}

/** The work on one host, in this order. */
interface Removal {
  readonly node: Node
  /** The units that run. On all hosts, brokers stop before the quorum does. */
  readonly running: readonly string[]
  readonly pending: readonly Pending[]
}

const STEP = 'destroy'
const DELETE_TIMEOUT_MS = 30 * 60_000
const ALL_DATA = [...new Set([...ALL_LOG_FOLDERS, ...FOOTPRINT.data])]
const COMPANIONS_DATA = COMPANIONS.flatMap(({ state, privateFolder, stateFolder }) =>
  state === 'data' ? [privateFolder, stateFolder] : [],
)
const UNIT_FILES = FOOTPRINT.files.filter((file) => file.startsWith(`${UNIT_FOLDER}/`))
/**
 * All units, in the order in which they are stopped. A service that a timer starts comes last, because its timer may
 * have started it just before.
 */
const STOPPED: readonly string[] = [
  ...new Set([...FOOTPRINT.units, ...UNIT_FILES.map((file) => path.basename(file))]),
]

/** Throws ProvisionError before any change if a host cannot be reached or belongs to another cluster. */
export async function destroyHosts(
  target: HostsTarget,
  options: DestroyOptions,
): Promise<DestroyHostsResult> {
  const { cluster } = target.inventory
  settingsOf(target)
  return withHosts(target, options, (nodes) =>
    whileLocked(nodes, STEP, async (assertLocked) => {
      const removals = await options.progress.step('inspect', async (result) => {
        const found = await Promise.all(nodes.map((node) => lookAtHost(node, options.deleteData)))
        result(
          `${found.reduce((sum, { running, pending }) => sum + running.length + pending.length, 0)} to remove or stop`,
        )
        return found
      })
      const due = removals.filter(({ running, pending }) => running.length + pending.length > 0)
      const left = await leftOn(nodes, options.deleteData)
      if (due.length === 0) return { cluster, changes: [], left }
      tell(due, options.progress)
      if (!(await options.confirm(cluster))) throw new ProvisionError('nothing was touched')
      if (options.deleteData) await options.beforeDeletion?.(nodes)
      const changes = await carryOut(due, options.progress, assertLocked, options.afterStop)
      return { cluster, changes, left: await leftOn(nodes, options.deleteData) }
    }),
  )
}

/**
 * Removes the cluster from a host whose node has left it, but never its data. Returns descriptions of what stays there.
 */
export async function clearHost(
  node: Node,
  progress: Progress,
  assertLocked: () => void,
): Promise<readonly string[]> {
  const removal = await lookAtHost(node, false)
  if (removal.running.length + removal.pending.length > 0) await carryOut([removal], progress, assertLocked)
  return leftOn([node], false)
}

async function lookAtHost(node: Node, deleteData: boolean): Promise<Removal> {
  const { host } = node
  const files: readonly string[] = FOOTPRINT.files
  const folders: readonly string[] = FOOTPRINT.folders
  const states = await Promise.all(STOPPED.map((unit) => unitState(node, unit)))
  const look = removal.lookForPaths(
    [
      ...files,
      ...folders,
      KERNEL_BEFORE,
      LEFT_KEYS_FOLDER,
      ...COMPANIONS_DATA,
      ...COMPANIONS.map(({ settings }) => settings),
    ],
    [KEYS_FOLDER, ...ALL_DATA],
  )
  const found = new Set(removal.parsePaths((await host.run(look)).stdout))
  // Another program may have a unit of that name.
  const isOurs = (unit: string): boolean =>
    COMPANIONS.every((one) => one.unit !== unit || found.has(one.settings))
  const running = STOPPED.filter(
    (unit, index) => isOurs(unit) && !['inactive', 'failed'].includes(states[index]!.active),
  )
  const pending = found.has(KEYS_FOLDER) ? [leavingKeys(node)] : []
  const goes = (
    kind: Pending['kind'],
    name: string,
    command: Parameters<typeof host.run>[0],
    done = `removed ${name}`,
  ): void =>
    void pending.push({
      kind,
      name,
      before: 'there',
      after: null,
      done,
      carryOut: async () => void (await host.run(command)),
    })
  for (const file of UNIT_FILES.filter((file) => found.has(file))) {
    const unit = path.basename(file)
    if (isOurs(unit)) goes('unit', unit, removal.removeUnit(unit, file))
  }
  const kernel: readonly string[] = [...KERNEL_FILES, KERNEL_BEFORE]
  if (kernel.some((path) => found.has(path)))
    goes('kernel', 'values', restoreKernel(KERNEL_FILES), 'restored the kernel settings')
  for (const path of files.filter(
    (file) => found.has(file) && !UNIT_FILES.includes(file) && !kernel.includes(file),
  ))
    goes('file', path, removal.removePath(path))
  for (const companion of COMPANIONS) {
    const { title, state, folder, stateFolder, privateFolder } = companion
    // The user stays as long as its data do.
    const isLeaving =
      state === 'data' ? deleteData && found.has(stateFolder) : found.has(folder) || found.has(stateFolder)
    if (!isLeaving) continue
    goes('user', `of ${title}`, removeCompanionUser(companion), `removed ${title}'s user`)
    for (const path of [privateFolder, stateFolder])
      if (state === 'data' && found.has(path)) goes('folder', path, removal.removePath(path))
  }
  for (const path of folders.filter((path) => found.has(path))) goes('folder', path, removal.removePath(path))
  pending.push(
    ...(await lookAtData(
      node,
      dataOf(node).filter((path) => deleteData && found.has(path)),
      deleteData,
    )),
  )
  if (deleteData) pending.push(...(await lookForErasure(node)))
  // The keys go after the records, because a run may end in between. A disk that cluster.yaml does not name keeps its records.
  const keepsRecords = ALL_DATA.some((path) => found.has(path) && !dataOf(node).includes(path))
  if (deleteData && !keepsRecords && (found.has(KEYS_FOLDER) || found.has(LEFT_KEYS_FOLDER)))
    goes('folder', LEFT_KEYS_FOLDER, removal.removePath(LEFT_KEYS_FOLDER))
  pending.push(...(await lookAtUser(node, deleteData)))
  return { node, running, pending }
}

/** The hosts may have the last copy of a master key, and its folder goes with the settings. The next `apply` finds this copy. */
function leavingKeys({ host }: Node): Pending {
  return {
    kind: 'folder',
    name: 'the master keys of topics',
    before: KEYS_FOLDER,
    after: LEFT_KEYS_FOLDER,
    done: `copied the master keys to ${LEFT_KEYS_FOLDER}`,
    carryOut: async () => void (await host.run(leaveMasterKeys(KEYS_FOLDER, LEFT_KEYS_FOLDER))),
  }
}

function dataOf({ inventory }: Node): string[] {
  return [...new Set([...logFoldersOf(inventory), ...FOOTPRINT.data])]
}

/** Deletes the content of the data folders. If a volume is mounted on one, it is also unmounted. */
async function lookAtData(node: Node, filled: readonly string[], deleteData: boolean): Promise<Pending[]> {
  if (!deleteData) return []
  const { host } = node
  const pending = filled.map((name): Pending => {
    const carryOut = async (): Promise<void> =>
      void (await host.run(removal.emptyFolder(name), { timeoutMs: DELETE_TIMEOUT_MS }))
    return {
      kind: 'folder',
      name,
      before: 'with data',
      after: null,
      done: `deleted the data in ${name}`,
      carryOut,
    }
  })
  const { stdout } = await host.run(removal.lookForPaths(dataOf(node), []))
  for (const name of removal.parsePaths(stdout)) {
    const isMounted = (await host.run(removal.lookForMount(name))).stdout !== ''
    if (isMounted) {
      const carryOut = async (): Promise<void> => void (await host.run(removal.unmount(name)))
      pending.push({
        kind: 'device',
        name,
        before: 'mounted',
        after: null,
        done: `unmounted ${name}`,
        carryOut,
      })
    }
    const carryOut = async (): Promise<void> => void (await host.run(removal.removePath(name)))
    pending.push({ kind: 'folder', name, before: 'there', after: null, done: `removed ${name}`, carryOut })
  }
  return pending
}

/**
 * Removes the user only if brokerkit created it and the data is deleted, too. Otherwise the next new user could get its
 * id, and with it the data. A user that stays leaves the group sudo.
 */
async function lookAtUser({ host }: Node, deleteData: boolean): Promise<Pending[]> {
  const { name, home } = FOOTPRINT.user
  const found = users.parseUser((await host.run(users.lookAtUser(name))).stdout)
  if (found === undefined) return []
  if (deleteData && found.isOurs) {
    const carryOut = async (): Promise<void> => void (await host.run(removal.removeUser(name, home)))
    return [{ kind: 'user', name, before: home, after: null, done: `removed the user ${name}`, carryOut }]
  }
  if (!users.isInSudoGroup(found)) return []
  const carryOut = async (): Promise<void> => void (await host.run(users.leaveSudoGroup(name)))
  const [before, after] = ['in the group sudo', 'not in the group sudo']
  return [{ kind: 'user', name, before, after, done: `removed ${name} from the group sudo`, carryOut }]
}

function tell(due: readonly Removal[], progress: Progress): void {
  for (const { node, running, pending } of due) {
    progress.line(`${node.host.name}:`)
    for (const unit of running) progress.line(`  stop ${unit}`)
    for (const { name, before, after } of pending)
      progress.line(`  ${after === null ? `- ${name}` : `~ ${name}: ${before} → ${after}`}`)
  }
}

async function carryOut(
  due: readonly Removal[],
  progress: Progress,
  assertLocked: () => void,
  afterStop?: () => Promise<void>,
): Promise<readonly Difference[]> {
  const changes: Difference[] = []
  const of = (node: number): Removal => due.find((removal) => removal.node.inventory.id === node)!
  const meant = (node: number): string[] => [
    ...of(node).running.map((unit) => `stop ${unit}`),
    ...of(node).pending.map(({ done }) => done),
  ]
  const made = (node: number): string[] => changes.filter((one) => one.node === node).map(({ what }) => what)
  const nodes = due.map(({ node }) => node)
  await audited(nodes, STEP, systemClock, meant, made, async () => {
    await progress.step('stop', () => stopAll(due, assertLocked, changes))
    await afterStop?.()
    await progress.step('remove', async () => {
      await Promise.all(
        due.map(async ({ node, pending }) => {
          for (const one of pending) {
            assertLocked()
            await one.carryOut()
            changes.push(describeDifference(node.inventory.id, STEP, one))
          }
        }),
      )
    })
  })
  return changes
}

/**
 * Stops the brokers one after another, so that each hands over its leaderships while the quorum still runs. Then stops
 * the quorum.
 */
async function stopAll(
  due: readonly Removal[],
  assertLocked: () => void,
  changes: Difference[],
): Promise<void> {
  for (const unit of STOPPED) {
    for (const { node } of due.filter(({ running }) => running.includes(unit))) {
      assertLocked()
      if (!(await stopWhereRunning(node, unit))) continue
      const found = { kind: 'unit', name: unit, before: 'running', after: 'stopped' } as const
      changes.push({ node: node.inventory.id, step: STEP, ...found, what: `stopped ${unit}` })
    }
  }
}

async function leftOn(nodes: readonly Node[], deleteData: boolean): Promise<string[]> {
  const { audit, user } = FOOTPRINT
  const look = removal.lookForPaths(
    [audit, KEY_FILE, ...(deleteData ? [user.home] : [])],
    [...ALL_DATA, LEFT_KEYS_FOLDER, ...COMPANIONS_DATA],
  )
  const found = await Promise.all(
    nodes.map(async ({ host }) => [host.name, removal.parsePaths((await host.run(look)).stdout)] as const),
  )
  return found.flatMap(([name, paths]) => (paths.length === 0 ? [] : [`${name} keeps ${paths.join(', ')}`]))
}
