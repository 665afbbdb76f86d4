/**
 * Collects the facts for `status` and `doctor` from the quorum and from all hosts that can be reached, at the same time.
 * Changes nothing and takes no lock.
 */
import { loadConfig, type Config } from '../../broker/config/config.ts'
import { TopicConfig } from '../../broker/config/topic-config.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { reserveBytes as reserveOf } from '../../broker/storage/directories/disk-reserve.ts'
import { HEALTH_FILE, parseHealth, type ConsoleFacts } from '../../diagnosis/console-problems.ts'
import { recordsOn } from '../applied/record.ts'
import { viewFromAny, type ClusterView } from '../cluster/cluster-view.ts'
import { keyFilesOn } from '../cluster/topic-keys.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { publicAddresses } from '../cluster-file/public-address.ts'
import { isRunning } from '../commands/units.ts'
import { readFile as readText } from '../commands/files.ts'
import { releaseProgram, runProgram } from '../commands/on-host.ts'
import { programText } from '../hosts/program-text.ts'
import type { DiskSpace } from '../commands/vitals.ts'
import { connectForStreams, disconnect, settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import { GatheringHost } from '../ssh/gathering-host.ts'
import { sshCommandOf, type InventoryNode, type PlannedNode } from '../cluster-file/inventory.ts'
import type { DiskUse } from '../on-host/disk-use.ts'
import {
  CONFIG_FILES,
  CONSOLE_STATE_FOLDER,
  CONSOLE_UNIT,
  BROKER_UNIT,
  HOME,
  USER,
} from '../commands/host-layout.ts'
import { partsOf } from '../operator/host-and-port.ts'
import { whyAnyLocked } from '../steps/encryption.ts'
import { clockOffset } from '../steps/preflight.ts'
import type { Node } from '../hosts/node.ts'
import { unitState } from '../steps/unit-states.ts'
import { lookAtBucket, metricsUrlsOf } from './bucket.ts'
import { fullestOf } from './data-disks.ts'
import { forecast, limitOnDisk, type TopicGrowth } from '../../diagnosis/disk-forecast.ts'
import { blockedExtraPorts } from './extra-ports.ts'
import type { ClusterFacts, HostFacts, NodeFacts } from './facts.ts'
import { tryClientPorts } from './gather-ports.ts'
import { lookAtWorker } from './workers.ts'
import type { HostError } from '../ssh/host-errors.ts'
import { stuckPeers } from './lost-packets.ts'
import type { Symptoms } from '../../common/runtime/symptoms.ts'
import { desiredIn } from '../cluster-file/companions/list.ts'
import { isTooOld } from '../release/versions.ts'
import { gatherHost } from './gather-host.ts'

/** What was read from one host. */
interface HostLook extends Omit<HostFacts, 'reserveBytes' | 'forecast' | 'logBytes'> {
  /** Undefined if the host has no release or no settings. */
  readonly use: DiskUse | undefined
}

/** Asks each host as soon as it is connected, so that a host that is off does not delay the others. */
export async function gatherFacts(target: HostsTarget): Promise<ClusterFacts> {
  const { cluster, nodes } = target.inventory
  const file = settingsOf(target)
  const connecting = nodes.map(async (inventory): Promise<Node> => {
    return { inventory, host: new GatheringHost(await connectForStreams(inventory, file)) }
  })
  try {
    const viewing = firstView(connecting, nodes)
    const [view, clientPorts, looks] = await Promise.all([
      viewing,
      viewing.then(async (found) => found?.image && tryClientPorts(found.image, await connected(connecting))),
      Promise.all(
        connecting.map((connection) =>
          connection.then((node) => lookAtHost(node, nodes, file)).catch(errorOf),
        ),
      ),
    ])
    const uses = looks.flatMap((look) => (look instanceof Error ? [] : (look.use ?? [])))
    return {
      cluster,
      nowMs: Date.now(),
      nodes: nodes.map((node, index) => nodeFacts(node, looks[index]!, view?.image, file)),
      view,
      minInsyncReplicas: Number(uses[0]?.settings['min.insync.replicas'] ?? 1),
      wantedProcesses: file.broker.processes === 'auto' ? undefined : file.broker.processes,
      wantedSecurity: file.security,
      wantedUsers: file.users,
      clientPorts,
      drift: null,
    }
  } finally {
    disconnect(await connected(connecting))
  }
}

/** `look` is an error if the host could not be read. */
function nodeFacts(
  node: InventoryNode,
  look: HostLook | Error,
  image: MetadataImage | undefined,
  { accept, ssh: { identityFile } }: Pick<ClusterFile, 'accept' | 'ssh'>,
): NodeFacts {
  const { id, name, address } = node
  const ssh = sshCommandOf(node, identityFile)
  const seen =
    look instanceof Error
      ? { host: undefined, unreachable: look.message, trouble: (look as HostError).trouble }
      : { host: hostFacts(id, look, image), unreachable: undefined }
  const internet = accept.includes('public') ? [] : publicAddresses(node)
  const further = (node.listeners ?? []).map((listener) => partsOf(listener.advertised).host)
  const advertised = [...new Set([node.hostName ?? address, ...further])]
  return { id, name, address, rack: node.rack, advertised, ssh, internet, ...seen }
}

function hostFacts(id: number, { use, ...look }: HostLook, image: MetadataImage | undefined): HostFacts {
  const config = use === undefined ? undefined : configOf(id, use, image)
  const withReserve = <T extends DiskSpace>(disk: T): T & { reserveBytes: number } => {
    return {
      ...disk,
      reserveBytes: config === undefined ? 0 : reserveOf(config, disk.usedBytes + disk.freeBytes),
    }
  }
  const disks = look.disks?.map((disk) => withReserve(disk))
  const logs = fullestOf(disks ?? []) ?? look.vitals.logs
  const total = (key: 'freeBytes' | 'reserveBytes'): number =>
    (disks ?? [withReserve(logs)]).reduce((sum, disk) => sum + disk[key], 0)
  const growth = config === undefined ? undefined : growthOf(use!, config, image)
  const sizes = use?.topics.flatMap(({ bytesByDay }) => bytesByDay.map(([, bytes]) => bytes))
  return {
    ...look,
    disks,
    vitals: { ...look.vitals, logs },
    reserveBytes: withReserve(logs).reserveBytes,
    forecast:
      growth === undefined
        ? undefined
        : forecast(growth, { freeBytes: total('freeBytes'), reserveBytes: total('reserveBytes') }),
    logBytes: sizes?.reduce((sum, bytes) => sum + bytes, 0),
  }
}

/** Adds to the facts of gather-host.ts those that need cluster.yaml or this machine, and those that the console has from the brokers. */
async function lookAtHost(node: Node, nodes: readonly PlannedNode[], file: ClusterFile): Promise<HostLook> {
  const { host } = node
  const wanted = desiredIn(file).flatMap(({ companion }) => (companion.isDefault ? [] : companion.name))
  const [found, clock, settings, use, records, keyFiles, stuck, worker, console] = await Promise.all([
    gatherHost(node, nodes, wanted),
    clockOffset(host),
    host.attempt(readText(CONFIG_FILES[BROKER_UNIT])),
    diskUse(node),
    recordsOn([node]).catch(() => []),
    keyFilesOn(node).catch(() => undefined),
    stuckPeers(node).catch(() => []),
    lookAtWorker(node).catch(() => undefined),
    lookAtConsole(node).catch(() => undefined),
  ])
  const { units, security, processes, version } = found
  const others = nodes
    .filter(({ id, address }) => id !== node.inventory.id && !security.unreached.includes(address))
    .map(({ address }) => address)
  const [bucket, symptoms, blockedPorts, locked] = await Promise.all([
    lookAtBucket(node, parseProperties(settings.stdout)),
    lookAtSymptoms(node, processes),
    blockedExtraPorts(node, others, { mode: security.mode, processes, mustListen: true }),
    isRunning(units[BROKER_UNIT]) ? undefined : whyAnyLocked(node).catch(() => undefined),
  ])
  // The services of an old release report in forms that this kit does not know.
  const reports = isTooOld(version) ? { companions: [] } : { bucket, symptoms, worker, console }
  return {
    ...found,
    ...reports,
    keyFiles,
    locked,
    clock,
    use,
    blockedPorts,
    record: records[0],
    stuckPeers: stuck,
  }
}

async function lookAtConsole(node: Node): Promise<ConsoleFacts | undefined> {
  const [state, health] = await Promise.all([
    unitState(node, CONSOLE_UNIT),
    node.host.attempt(readText(`${CONSOLE_STATE_FOLDER}/${HEALTH_FILE}`)),
  ])
  if (state.isAbsent === true) return undefined
  const ended = ['', 'success'].includes(state.result) ? 'is stopped' : `has ended (${state.result})`
  const { seenMs, startedMs } = state
  const upMs = seenMs === undefined || startedMs === undefined ? undefined : seenMs - startedMs
  return { down: isRunning(state) ? undefined : ended, upMs, health: parseHealth(health.stdout) }
}

async function lookAtSymptoms({ host, inventory }: Node, processes: number): Promise<Symptoms[]> {
  try {
    const { stdout } = await host.run(
      releaseProgram(HOME, USER, 'symptoms', ...metricsUrlsOf(inventory.id, processes)),
    )
    return JSON.parse(stdout) as Symptoms[]
  } catch {
    return []
  }
}

/** Asks the first host that is connected. If the quorum does not answer it, asks the other hosts. */
async function firstView(
  connecting: readonly Promise<Node>[],
  nodes: readonly PlannedNode[],
): Promise<ClusterView | undefined> {
  const first = await Promise.any(connecting).catch(() => undefined)
  if (first === undefined) return undefined
  const view = await viewFromAny([first], nodes)
  if (view?.image !== undefined) return view
  const others = (await connected(connecting)).filter((node) => node !== first)
  const another = await viewFromAny(others, nodes)
  return another?.image === undefined ? (view ?? another) : another
}

async function connected(connecting: readonly Promise<Node>[]): Promise<Node[]> {
  const attempts = await Promise.allSettled(connecting)
  return attempts.flatMap((attempt) => (attempt.status === 'fulfilled' ? [attempt.value] : []))
}

function errorOf(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}

async function diskUse({ host }: Node): Promise<DiskUse | undefined> {
  try {
    const program = runProgram(HOME, USER, CONFIG_FILES[BROKER_UNIT])
    const { stdout } = await host.run(program, { stdin: programText('disk-use') })
    return JSON.parse(stdout) as DiskUse
  } catch {
    return undefined
  }
}

/** Returns the broker's settings that matter for disk space. */
function configOf(id: number, { settings }: DiskUse, image: MetadataImage | undefined): Config | undefined {
  try {
    const config = loadConfig({ 'node.id': String(id), 'quorum.connect': '127.0.0.1:2379', ...settings })
    const [cluster, broker] = ['', String(id)].map((whose) => image?.brokerConfigs.get(whose) ?? new Map())
    config.applyDynamic({ cluster: cluster!, broker: broker! }, () => {})
    return config
  } catch {
    return undefined
  }
}

function growthOf({ topics }: DiskUse, config: Config, image: MetadataImage | undefined): TopicGrowth[] {
  return topics.map(({ name, partitions, ageDays, bytesByDay }) => {
    const topic = new TopicConfig(config, image?.topics.get(name)?.configs ?? new Map())
    return {
      partitions,
      ageDays,
      bytesByDay,
      deletes: topic.get('cleanup.policy').includes('delete'),
      retentionMs: limitOnDisk('retention.ms', (key) => topic.get(key)),
      retentionBytes: limitOnDisk('retention.bytes', (key) => topic.get(key)),
    }
  })
}
