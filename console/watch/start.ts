/** Keeps the findings of the cluster up to date: at each new picture, and once a second for what the nodes say of themselves. */
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import { asTyped } from '../../common/runtime/as-typed.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { clockProblems } from '../../diagnosis/clock-problems.ts'
import { connectProblems } from '../../diagnosis/connect-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import type { Place } from '../../diagnosis/places.ts'
import type { Changing, Context, Neighbours, Watch } from '../parts.ts'
import type { Picture } from '../picture/picture.ts'
import { canSee } from './blind-spots.ts'
import { BucketWatch } from './bucket-watch.ts'
import { ConnectWatch } from './connect-watch.ts'
import { DiskWatch } from './disk-watch.ts'
import { GroupWatch } from './group-watch.ts'
import { thisHost, type HostSources } from './host-sources.ts'
import { ListenerCertificates } from './listener-certificates.ts'
import { whenDue, type Look } from './looking.ts'
import { clusterProblems, type Scene } from './node-problems.ts'
import { NodeReports } from './node-reports.ts'
import { OwnNodeWatch } from './own-node.ts'
import { PartitionWatch } from './partition-watch.ts'

const TICK_MS = 1_000
const BROKERS_EVERY_MS = 3_000
/** Each look at the units starts a process. So they are read each second only for a while after the picture of this node has changed. */
const UNITS_EVERY_MS = 5_000
const HURRY_MS = 15_000

export function startWatch(
  context: Context,
  picture: Changing<Picture>,
  neighbours: Neighbours,
  sources: HostSources = thisHost,
): Required<Watch> {
  const { settings, kafka, clock, logger } = context
  const place = placeOf(context)
  const stopping = new AbortController()
  const own = settings.self && new OwnNodeWatch(settings.self, sources, clock)
  const certificates =
    own === undefined && kafka.tls !== undefined
      ? new ListenerCertificates(picture, kafka.tls, stopping.signal)
      : undefined
  const reports = new NodeReports(context, neighbours, own)
  const [partitions, groups, disks] = [new PartitionWatch(), new GroupWatch(context), new DiskWatch()]
  const connect = settings.connect && new ConnectWatch(context, settings.connect, neighbours)
  const bucket = new BucketWatch(settings.nodes, sources)
  const listeners = new Set<(findings: readonly Finding[]) => void>()
  let current: readonly Finding[] = []
  let scene: Scene

  /** A fault in a check must not end the console, or hold up the picture. */
  function diagnose(): void {
    if (stopping.signal.aborted) return
    try {
      const atMs = clock.monotonicMs()
      const nodes = reports.nodesOf(picture.current)
      scene = { place, picture: picture.current, nodes, self: settings.self?.id, nowMs: clock.now() }
      const problems = [
        ...clusterProblems(scene),
        ...partitions.problems(scene, atMs),
        ...disks.problems(scene, atMs),
        ...bucket.problems(scene),
        ...groups.problems(scene.picture),
        ...(connect ? connectProblems(connect.current, settings.nodes) : []),
        ...clockProblems(reports.clocks()),
        ...(certificates?.problems(scene) ?? []),
      ]
      const findings = findingsOf(problems, place).map((finding) => ({
        ...finding,
        command: asTyped(finding.command),
      }))
      if (isServing(scene.picture, findings)) own?.endBoot()
      if (isDeepStrictEqual(findings, current)) return
      current = findings
      for (const listener of listeners) listener(current)
    } catch (error) {
      logger.error({ err: error }, 'the diagnosis has failed')
    }
  }

  const looks = own === undefined ? (certificates ? [certificates] : []) : looksAt(own, context, picture)
  const starts = [...looks, ...bucket.looks, ...(connect?.looks ?? [])].map((look) =>
    whenDue(context, look, diagnose),
  )
  function update(): void {
    for (const start of starts) start()
    diagnose()
  }

  const unsubscribe = picture.subscribe(update)
  const cancel = repeat(clock, () => TICK_MS, update)
  update()
  return {
    get current() {
      return current
    },
    subscribe(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    bucket: () => bucket.current,
    handlers: connect ? [connect.handler] : [],
    canSee: (finding) =>
      connect?.canSee(finding) ?? bucket.canSee(finding, scene) ?? canSee(finding, scene, reports, groups),
    isBooting: () =>
      own?.report().isBooting === true && scene.nodes.every(({ report }) => report?.isBooting !== false),
    async stop() {
      stopping.abort()
      unsubscribe()
      cancel()
      await connect?.stop()
    },
  }
}

function isServing({ isComplete, nodes }: Picture, findings: readonly Finding[]): boolean {
  return (
    isComplete &&
    nodes.every(({ brokers }) => brokers.every(({ isListed, silence }) => isListed && silence === null)) &&
    findings.every(({ severity }) => severity !== 'critical')
  )
}

function placeOf({ settings: { place, nodes, stateFolder }, kafka }: Context): Place {
  if (place === 'hosts') return { kind: place, nodes }
  // The console of the cluster on this machine keeps its state in console/state of the cluster's folder.
  if (place === 'local') return { kind: place, folder: path.resolve(stateFolder, '../..') }
  return { kind: place, bootstrap: kafka.bootstrap[0] ?? '' }
}

function looksAt(own: OwnNodeWatch, { settings, clock }: Context, picture: Changing<Picture>): Look[] {
  let signs = ''
  let changedMs = -Infinity
  const unitsEveryMs = (): number => {
    const { nodes, quorum } = picture.current
    const isOwn = ({ id }: { readonly id: number }): boolean => id === settings.self?.id
    const serving = nodes.find(isOwn)?.brokers.map(({ isListed, silence }) => isListed && silence === null)
    const now = JSON.stringify([serving, quorum?.voters.find(isOwn)?.isAway])
    if (now !== signs) [signs, changedMs] = [now, clock.monotonicMs()]
    return clock.monotonicMs() - changedMs < HURRY_MS ? TICK_MS / 2 : UNITS_EVERY_MS
  }
  return [
    { what: 'the state of the services', everyMs: unitsEveryMs, look: () => own.lookAtUnits() },
    { what: "the brokers' metrics", everyMs: () => BROKERS_EVERY_MS, look: () => own.lookAtBrokers() },
  ]
}
