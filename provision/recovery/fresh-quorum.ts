/**
 * Replaces the quorum with new, empty members. The data of the old members is renamed and stays on their disks.
 *
 * etcd derives the ids of a cluster and its members from their addresses and a token. With the old token, a member that still
 * has old data and a later Raft term could join the new members. So the new members start with a token that was never used.
 * etcd reads the token only while a member has no data. Afterwards each member gets its planned settings again.
 */
import type { Clock } from '../../common/runtime/clock.ts'
import { quorumProblems } from '../cluster/cluster-view.ts'
import { setQuorumAside } from '../commands/backups.ts'
import { putFile, readFile } from '../commands/files.ts'
import { CONFIG_FILES, QUORUM_FOLDER, QUORUM_UNIT, READABLE } from '../commands/host-layout.ts'
import { parseQuorumSettings, quorumAddresses } from '../plan/plan.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { awaitServices, restart } from '../steps/services.ts'
import type { Node } from '../hosts/node.ts'
import { startedText, unitState } from '../steps/unit-states.ts'

const FILE = CONFIG_FILES[QUORUM_UNIT]
const TOKEN = 'initial-cluster-token'

export interface FreshQuorum {
  /** Where the old data of each member is now. Members without data are left out. */
  readonly setAside: readonly {
    readonly node: number
    readonly path: string
  }[]
  /** Restarts all members with their planned settings. */
  readonly settle: () => Promise<void>
}

/** Call this only while all quorum members and brokers are stopped. `token` comes from newToken(). */
export async function beginQuorum(
  nodes: readonly Node[],
  cluster: string,
  token: string,
  clock: Clock,
): Promise<FreshQuorum> {
  const members = await readAllSettings(nodes)
  const setAside = await Promise.all(
    nodes.map(async ({ inventory, host }) => {
      const { stdout } = await host.run(setQuorumAside(QUORUM_FOLDER, token.slice(cluster.length + 1)))
      return stdout.trim() === '' ? [] : [{ node: inventory.id, path: stdout.trim() }]
    }),
  )
  await restartAll(members, token, clock)
  return {
    setAside: setAside.flat(),
    settle: () => restartAll(members, cluster, clock),
  }
}

/**
 * Does what `settle` does, for a run that was killed before it. Members that run with the cluster's own token are not
 * restarted.
 */
export async function settleLater(nodes: readonly Node[], cluster: string, clock: Clock): Promise<void> {
  const members = await readAllSettings(nodes)
  const states = await Promise.all(nodes.map((node) => unitState(node, QUORUM_UNIT)))
  const left = members.filter(({ settings }, index) => {
    const started = parseQuorumSettings(startedText(QUORUM_UNIT, states[index]!) ?? '')
    return settings[TOKEN] !== cluster || started?.[TOKEN] !== cluster
  })
  if (left.length > 0) await restartAll(left, cluster, clock)
}

interface Member extends Node {
  readonly settings: Readonly<Record<string, unknown>>
}

async function restartAll(members: readonly Member[], token: string, clock: Clock): Promise<void> {
  await Promise.all(
    members.map((member) => member.host.run(putFile(FILE, READABLE), { stdin: textOf(member, token) })),
  )
  await Promise.all(members.map((member) => restart(member, QUORUM_UNIT)))
  await awaitServices(members, QUORUM_UNIT, quorumProblems, clock)
}

/**
 * Reads the members' settings and makes them fit a new quorum of exactly these nodes. The settings on a host may name a lost
 * node, for which a new quorum would wait, or may be those of a member that was joining.
 */
async function readAllSettings(nodes: readonly Node[]): Promise<Member[]> {
  const places = nodes.map(({ inventory }) => inventory)
  const members = await Promise.all(nodes.map(readSettings))
  return members.map((member) => {
    const beginning = {
      ...quorumAddresses(member.inventory, places),
      'initial-cluster-state': 'new',
    }
    return { ...member, settings: { ...member.settings, ...beginning } }
  })
}

async function readSettings({ inventory, host }: Node): Promise<Member> {
  const { stdout } = await host.run(readFile(FILE))
  try {
    const settings = JSON.parse(stdout) as Member['settings']
    if (typeof settings[TOKEN] === 'string') return { inventory, host, settings }
  } catch {
    // The error below covers this case, too.
  }
  throw new ProvisionError(
    `${host.name}: ${FILE} differs from what brokerkit writes. Nothing was changed there. To see what differs: npm run provision -- plan`,
  )
}

/** Formats the settings as plan.ts does. */
function textOf({ settings }: Member, token: string): string {
  return `${JSON.stringify({ ...settings, [TOKEN]: token }, undefined, 2)}\n`
}
