/** Keeps the findings of the cluster up to date: at each new picture, and once a second for what the nodes say of themselves. */
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import { certificateProblems } from '../../diagnosis/certificate-problems.ts'
import { clockProblems } from '../../diagnosis/clock-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import type { Place } from '../../diagnosis/places.ts'
import type { Changing, Context, Neighbours, Watch } from '../parts.ts'
import type { Picture } from '../picture/picture.ts'
import { canSee } from './blind-spots.ts'
import { DiskWatch } from './disk-watch.ts'
import { GroupWatch } from './group-watch.ts'
import { thisHost, type HostSources } from './host-sources.ts'
import { certificateEnd } from './listener-certificates.ts'
import { clusterProblems, type Scene } from './node-problems.ts'
import { NodeReports } from './node-reports.ts'
import { OwnNodeWatch } from './own-node.ts'
import { PartitionWatch } from './partition-watch.ts'

const TICK_MS = 1_000
const BROKERS_EVERY_MS = 3_000
/** Each look at the units starts a process. So they are read each second only for a while after a sign of trouble. */
const UNITS_EVERY_MS = 5_000
const HURRY_MS = 15_000
const CERTIFICATES_EVERY_MS = 10 * 60_000

export function startWatch(
  context: Context,
  picture: Changing<Picture>,
  neighbours: Neighbours,
  sources: HostSources = thisHost,
): Watch & { canSee(finding: Finding): boolean } {
  const { settings, kafka, clock, logger } = context
  const place = placeOf(context)
  const own = settings.self && new OwnNodeWatch(settings.self, sources, clock)
  const reports = new NodeReports(context, neighbours, own)
  const [partitions, groups, disks] = [new PartitionWatch(), new GroupWatch(context), new DiskWatch()]
  /** By node. Only without `own`. */
  const certificates = new Map<number, number>()
  const listeners = new Set<(findings: readonly Finding[]) => void>()
  const stopping = new AbortController()
  let current: readonly Finding[] = []
  let scene: Scene
  let ownSigns = ''
  let hurriesUntilMs = -Infinity

  function diagnose(): void {
    if (stopping.signal.aborted) return
    const [nowMs, atMs] = [clock.now(), clock.monotonicMs()]
    scene = {
      place,
      picture: picture.current,
      nodes: reports.nodesOf(picture.current),
      self: settings.self?.id,
      nowMs,
    }
    const problems = [
      ...clusterProblems(scene),
      ...partitions.problems(scene, atMs),
      ...disks.problems(scene, atMs),
      ...groups.problems(scene.picture),
      ...clockProblems(reports.clocks()),
      ...scene.nodes.flatMap((node) => {
        const certificate = {
          name: `the certificate of broker ${node.id}`,
          expiresMs: certificates.get(node.id) ?? Infinity,
        }
        return certificateProblems(node, certificate, nowMs)
      }),
    ]
    const findings = findingsOf(problems, place)
    if (isDeepStrictEqual(findings, current)) return
    current = findings
    for (const listener of listeners) listener(current)
  }

  /** Runs `look` at once, and then at each tick at which it is due. A look that hangs holds up no other. */
  function looking(what: string, everyMs: () => number, look: () => Promise<void>): () => void {
    let [lookedMs, isLooking, hasFailed] = [-Infinity, false, false]
    return () => {
      if (isLooking || clock.monotonicMs() - lookedMs < everyMs()) return
      lookedMs = clock.monotonicMs()
      isLooking = true
      void look()
        .then(
          () => (hasFailed = false),
          (error: unknown) => {
            if (!hasFailed) logger.warn({ err: error }, `${what} cannot be read, so the findings say less`)
            hasFailed = true
          },
        )
        .finally(() => {
          isLooking = false
          update(false)
        })
    }
  }

  let certificatesEveryMs = TICK_MS
  async function lookAtCertificates(tls: NonNullable<typeof kafka.tls>): Promise<void> {
    const nodes = picture.current.nodes.filter(
      ({ address, brokers }) => address !== '' && (brokers[0]?.port ?? 0) > 0,
    )
    if (nodes.length > 0) certificatesEveryMs = CERTIFICATES_EVERY_MS
    for (const { id, address, brokers } of nodes) {
      if (stopping.signal.aborted) return
      const endMs = await certificateEnd(address, brokers[0]!.port, tls, stopping.signal)
      if (endMs !== undefined) certificates.set(id, endMs)
    }
  }

  const { tls } = kafka
  const unitsEveryMs = (): number => (clock.monotonicMs() < hurriesUntilMs ? TICK_MS / 2 : UNITS_EVERY_MS)
  const looks =
    own === undefined
      ? tls === undefined
        ? []
        : [
            looking(
              'the certificates',
              () => certificatesEveryMs,
              () => lookAtCertificates(tls),
            ),
          ]
      : [
          looking('the state of the services', unitsEveryMs, () => own.lookAtUnits()),
          looking(
            "the brokers' metrics",
            () => BROKERS_EVERY_MS,
            () => own.lookAtBrokers(),
          ),
        ]

  /** A fault in a check must not end the console, or hold up the picture. */
  function update(mayLook: boolean): void {
    try {
      const signs = signsOf(picture.current, settings.self?.id)
      if (signs !== ownSigns) hurriesUntilMs = clock.monotonicMs() + HURRY_MS
      ownSigns = signs
      if (mayLook) for (const look of looks) look()
      diagnose()
    } catch (error) {
      logger.error({ err: error }, 'the diagnosis has failed')
    }
  }

  let cancel: () => void
  const tick = (): void => {
    cancel = clock.after(TICK_MS, tick)
    update(true)
  }
  const unsubscribe = picture.subscribe(() => update(true))
  tick()
  return {
    get current() {
      return current
    },
    subscribe(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    canSee: (finding) => canSee(finding, scene, reports),
    async stop() {
      stopping.abort()
      unsubscribe()
      cancel()
    },
  }
}

function placeOf({ settings: { place, nodes, stateFolder }, kafka }: Context): Place {
  if (place === 'hosts') return { kind: place, nodes }
  // The console of the cluster on this machine keeps its state in console/state of the cluster's folder.
  if (place === 'local') return { kind: place, folder: path.resolve(stateFolder, '../..') }
  return { kind: place, bootstrap: kafka.bootstrap[0] ?? '' }
}

/** What the picture shows of this node's services, to notice a change. */
function signsOf({ nodes, quorum }: Picture, self: number | undefined): string {
  const brokers = nodes
    .find(({ id }) => id === self)
    ?.brokers.map(({ isListed, silence }) => isListed && silence === null)
  return JSON.stringify([brokers, quorum?.voters.find(({ id }) => id === self)?.isAway])
}
