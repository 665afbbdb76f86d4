/** Compares Connect on all hosts with its plan: the workers' files and units, their Kafka user, and the connectors. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import type { MetadataImage } from '../../broker/metadata/image.ts'
import { formatProperties } from '../../common/properties/properties-file.ts'
import { CONNECT_USER } from '../cluster-file/connectors.ts'
import type { InventoryNode } from '../cluster-file/inventory.ts'
import { askWorker, firstWorker } from '../cluster/worker-calls.ts'
import {
  COMPANIONS,
  CONNECT_FILES,
  CONNECT_FOLDER,
  CONNECT_PLUGINS,
  CONNECT_PROGRAM,
  CONNECT_UNIT,
  HOME,
  ROOT_ONLY,
} from '../commands/host-layout.ts'
import { removePath } from '../commands/removal.ts'
import { UNIT_FOLDER, isRunning } from '../commands/units.ts'
import type { Look, Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { Pending } from '../plan/difference.ts'
import { plannedMode } from '../plan/plan.ts'
import { render } from '../plan/render.ts'
import { asCredential, workerSettingsOf, type WorkerWishes } from '../plan/workers.ts'
import {
  agreedSecrets,
  passwordOf,
  secretsText,
  textsOf,
  type KeptSecrets,
} from '../secrets/service-secrets.ts'
import { serviceLogin, serviceUserChanges, serviceUserRemoval } from '../users/service-users.ts'
import {
  NOTHING_DUE,
  PUBLIC,
  commonest,
  isForeign,
  jsonIn,
  jsonText,
  readCompanion,
  restartIfDue,
  unitRemoval,
  userChanges,
  withoutText,
  type CompanionHost,
  type CompanionsLook,
  type FoundCompanion,
  type NodeChange,
} from './companion.ts'
import {
  connectorRemovals,
  connectorUpdates,
  handMadeRemarks,
  laterComparison,
  secretRemarks,
  type Connectors,
} from './connectors.ts'
import { lookAtFile, lookAtFolder, lookForNoFile, sha256Of, type WantedFile } from './files.ts'

export interface WantedWorkers {
  readonly cluster: string
  readonly nodes: readonly InventoryNode[]
  readonly wishes: WorkerWishes
  /** Each of these counts unless a host has a newer one. */
  readonly secrets: KeptSecrets
  /** Without them, the connectors stay as they are. */
  readonly connectors?: Connectors
  readonly warnings?: readonly string[]
}

/** With `shownAs`, a plan does not show the lines. */
type WorkerFile = WantedFile & { readonly shownAs?: string }

const TEMPLATE = path.resolve(import.meta.dirname, '../../systemd', CONNECT_UNIT)

export function readWorker(node: Node): Promise<FoundCompanion> {
  return readCompanion(node, CONNECT_UNIT, CONNECT_FILES)
}

/** What cluster.yaml wished at the last `apply`. Undefined if no host knows. */
export function keptWorkerWishes(hosts: readonly Pick<CompanionHost, 'found'>[]): WorkerWishes | undefined {
  const copies = hosts.map(({ found }) => jsonIn<WorkerWishes>(found.wishes))
  return commonest(copies.filter((copy) => copy?.grants && copy.plugins)) as WorkerWishes | undefined
}

/** `wanted` is null for a cluster without Connect. `image` is undefined if the cluster is new or stopped. Throws ProvisionError. */
export async function lookAtWorkers(
  hosts: readonly CompanionHost[],
  wanted: WantedWorkers | null,
  image: MetadataImage | undefined,
  nowMs: number,
): Promise<CompanionsLook> {
  if (wanted === null) return lookForNoWorkers(hosts, image)
  const taken = hosts.find(({ found }) => isForeign(COMPANIONS.connect, found))
  if (taken !== undefined)
    throw new ProvisionError(
      `${taken.host.name}: another program has the unit ${CONNECT_UNIT}. Rename that unit, or take the connectors out of cluster.yaml`,
    )
  const secrets = agreedSecrets(
    hosts.map(({ found }) => found.secrets?.text),
    wanted.secrets,
    nowMs,
  )
  // Under an earlier release the wishes and the secrets stay, so that `upgrade` brings the worker back.
  const ofHosts = await Promise.all(
    hosts.map(async (one) =>
      on(
        one,
        one.releaseId === undefined
          ? unitRemoval(one.host, COMPANIONS.connect, one.found)
          : await installation(one, wanted, secrets),
      ),
    ),
  )
  const able = hosts.filter(({ releaseId }) => releaseId !== undefined)
  if (able.length === 0) {
    const remarks = [
      'no connector runs, because the release on the hosts has no Connect: npm run provision -- upgrade',
    ]
    return { changes: ofHosts.flat(), remarks, weakened: [] }
  }
  const ofUser =
    plannedMode(hosts[0]!.plan) === 'none'
      ? []
      : await serviceUserChanges(CONNECT_USER, wanted.wishes.grants, image, passwordOf(secrets))
  const {
    first = [],
    last = [],
    remarks = [],
  } = wanted.connectors ? await lookAtConnectors(able, wanted.connectors, secrets) : {}
  return {
    changes: [...first, ...userChanges(hosts, ofUser), ...ofHosts.flat(), ...last],
    remarks: [...(wanted.warnings ?? []), ...remarks],
    weakened: ofUser.some(({ after }) => after?.includes('Topic:*'))
      ? ['connectors get rights for all topics']
      : [],
  }
}

/** A connector goes before its rights and its plugin do, and comes after them. */
async function lookAtConnectors(
  hosts: readonly CompanionHost[],
  wanted: Connectors,
  secrets: KeptSecrets,
): Promise<{ first?: NodeChange[]; last: NodeChange[]; remarks: string[] }> {
  const remarks = secretRemarks(wanted, secrets)
  const asked = await firstWorker(hosts.filter(({ found }) => isRunning(found.state)))
  const { node = hosts[0]!, present = new Map() } = asked ?? {}
  if (asked === undefined && keptWorkerWishes(hosts) !== undefined)
    return { last: on(node, [laterComparison(node, wanted, secrets)]), remarks }
  return {
    first: on(node, connectorRemovals(node, wanted, present)),
    last: on(node, connectorUpdates(node, wanted, present, secrets)),
    remarks: [...remarks, ...handMadeRemarks(wanted, present)],
  }
}

/** The three topics stay, with the offsets. So do the files that connectors have written. */
async function lookForNoWorkers(
  hosts: readonly CompanionHost[],
  image: MetadataImage | undefined,
): Promise<CompanionsLook> {
  const having = hosts.filter(
    ({ found }) => (found.wishes ?? found.secrets) !== undefined && !isForeign(COMPANIONS.connect, found),
  )
  if (having.length === 0) return NOTHING_DUE
  const asked = await firstWorker(
    having.filter(({ found, releaseId }) => isRunning(found.state) && releaseId !== undefined),
  )
  const folderRemoval = ({ host }: Node): Pending => ({
    kind: 'folder',
    name: CONNECT_FOLDER,
    before: "the worker's settings and secrets",
    after: null,
    done: `removed ${CONNECT_FOLDER}`,
    carryOut: async () => void (await host.run(removePath(CONNECT_FOLDER))),
  })
  return {
    changes: [
      ...(asked ? on(asked.node, connectorRemovals(asked.node, {}, asked.present)) : []),
      ...having.flatMap((one) => on(one, unitRemoval(one.host, COMPANIONS.connect, one.found))),
      // The folder goes last, because it tells the next run that the user may be left.
      ...(image === undefined
        ? []
        : [
            ...userChanges(hosts, serviceUserRemoval(CONNECT_USER, image)),
            ...having.flatMap((one) => on(one, [folderRemoval(one)])),
          ]),
    ],
    remarks: asked ? handMadeRemarks(undefined, asked.present) : [],
    weakened: [],
  }
}

async function installation(node: CompanionHost, wanted: WantedWorkers, secrets: KeptSecrets): Look {
  const { host, found, releaseId } = node
  const { cluster, wishes } = wanted
  const files = filesOf(node, wanted, secrets)
  const template = readFileSync(TEMPLATE, 'utf8')
  // The secrets have a random key, so the digest gives none of them away.
  const digest = sha256Of(JSON.stringify([releaseId, template, wishes.memoryMiB, files])).slice(0, 16)
  const unit = render(CONNECT_UNIT, template, {
    cluster,
    home: HOME,
    program: CONNECT_PROGRAM,
    settings: asCredential(CONNECT_FILES.settings),
    memoryMiB: wishes.memoryMiB,
    digest,
    credential: [CONNECT_FILES.settings, CONNECT_FILES.references, CONNECT_FILES.restUsers].map(
      (file) => `${path.posix.basename(file)}:${file}`,
    ),
  })
  const look = async ({ shownAs, ...file }: WorkerFile): Look =>
    (await lookAtFile(host, file)).map((one) => (shownAs === undefined ? one : withoutText(one, shownAs)))
  const formerPlugins = Object.keys(keptWorkerWishes([node])?.plugins ?? {}).filter(
    (name) => !Object.hasOwn(wishes.plugins, name),
  )
  // The worker does not read the wishes. So a new connector, which changes the grants there, restarts no worker.
  const [remembered, ...looks] = await Promise.all([
    look({
      path: CONNECT_FILES.wishes,
      text: jsonText(wishes),
      ...PUBLIC,
      shownAs: 'what cluster.yaml says of the workers',
    }),
    ...[CONNECT_FOLDER, CONNECT_PLUGINS].map((folder) =>
      lookAtFolder(host, folder, { ...PUBLIC, mode: '0755' }),
    ),
    ...formerPlugins.map((name) => lookForNoFile(host, `${CONNECT_PLUGINS}/${name}`)),
    ...files.map(look),
    look({
      path: `${UNIT_FOLDER}/${CONNECT_UNIT}`,
      text: unit,
      ...PUBLIC,
      shownAs: `the unit of a worker with ${wishes.memoryMiB} MiB`,
    }),
  ])
  const due = looks.flat()
  const restart = restartIfDue(host, COMPANIONS.connect, found.state, digest, due).map((pending) => ({
    ...pending,
    async carryOut() {
      await pending.carryOut()
      await askWorker(node, 'GET', '/')
    },
  }))
  return [...due, ...remembered, ...restart]
}

function filesOf(
  { plan, trust }: CompanionHost,
  { wishes, nodes }: WantedWorkers,
  secrets: KeptSecrets,
): WorkerFile[] {
  const login = plannedMode(plan) === 'none' ? undefined : serviceLogin(CONNECT_USER, passwordOf(secrets))
  const settings = workerSettingsOf(wishes, { nodes, plan }, login)
  const hidden = { ...ROOT_ONLY, shownAs: 'secrets of the worker' }
  return [
    { path: CONNECT_FILES.secrets, text: secretsText(secrets, ['connectors']), ...hidden },
    {
      path: CONNECT_FILES.references,
      text: `# Written by brokerkit.\n${formatProperties(Object.entries(textsOf(secrets, 'connectors')))}`,
      ...hidden,
    },
    { path: CONNECT_FILES.restUsers, text: `admin=${passwordOf(secrets, 'rest')}\n`, ...hidden },
    ...('ssl.truststore.location' in settings
      ? [
          {
            path: CONNECT_FILES.trust,
            text: wishes.trust ?? trust,
            ...PUBLIC,
            shownAs: "the brokers' authorities",
          },
        ]
      : []),
    ...Object.entries(wishes.plugins).map(([name, text]) => ({
      path: `${CONNECT_PLUGINS}/${name}`,
      text,
      ...PUBLIC,
    })),
    { path: CONNECT_FILES.settings, text: formatProperties(Object.entries(settings)), ...ROOT_ONLY },
  ]
}

function on({ inventory }: Node, due: readonly Pending[]): NodeChange[] {
  return due.map((pending) => ({ node: inventory.id, pending }))
}
