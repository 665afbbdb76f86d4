/** Asks the companions of a host for `status` and `doctor`: whether each is ready, and when its certificate expires. */
import { firstCertificate } from '../../common/runtime/pem.ts'
import { certificateProblems } from '../../diagnosis/certificate-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { readinessProblems, type Readiness } from '../../diagnosis/readiness.ts'
import { COMPANIONS, COMPANION_NAMES, companionNamed, type Listed } from '../cluster-file/companions/list.ts'
import { isRunning } from '../commands/units.ts'
import type { Node } from '../hosts/node.ts'
import { isForeign } from '../steps/companion.ts'
import { answers, readOn, wishesOn } from '../steps/companions/host.ts'
import { INSTALLERS } from '../steps/companions/list.ts'
import type { ClusterFacts } from './facts.ts'
import { cure } from '../../diagnosis/steps.ts'
import { askLastWords } from '../commands/last-words.ts'
import { parseLastWords, type LogLine } from '../commands/log-line.ts'
import { readHealth } from '../commands/companion.ts'
import { schemaProblems, unreadableIn } from '../../diagnosis/schema-problems.ts'
import type { MirrorStatus } from '../../common/mirror.ts'
import { mirrorProblems, mirrorStatusIn } from '../../diagnosis/mirror-problems.ts'

const OUTPUT_BYTES = 16 * 1024

export interface CompanionFacts extends Readiness {
  /** Only if the service uses a certificate. */
  readonly expiresMs?: number | undefined
  readonly lastWords?: readonly LogLine<string>[]
  /** Only of the mirror. Null if it does not tell its status. */
  readonly mirror?: MirrorStatus | null
}

export interface ServiceStatus {
  readonly name: string
  /** `ready` is null if the node cannot be asked, or lacks the service. */
  readonly nodes: readonly { readonly node: number; readonly ready: boolean | null }[]
}

/** Leaves out the companions that the host lacks, or does not tell of. */
export async function lookAtCompanions(node: Node): Promise<CompanionFacts[]> {
  return (await Promise.all(COMPANIONS.map((one) => lookAt(node, one).catch(() => [])))).flat()
}

async function lookAt(node: Node, companion: Listed): Promise<CompanionFacts[]> {
  const { name, folder, certificateFile } = companion
  const found = await readOn(node, companion)
  if (found.unit === undefined || isForeign(companion, found)) return []
  const wishes = wishesOn(INSTALLERS[name], [{ found }])
  const isReady = isRunning(found.state) && (wishes === undefined || (await answers(companion, node, wishes)))
  // The file stays when TLS ends.
  const used = found.unit.text.includes(`${folder}/${certificateFile}`) ? found.certificate : undefined
  const { stdout } = await node.host.attempt(askLastWords(companion.unit, companion.output, OUTPUT_BYTES))
  const lastWords = parseLastWords(name, stdout)
  const port = isReady && wishes !== undefined ? companion.healthPort?.(wishes) : undefined
  const ask = async (path: '/health' | '/status'): Promise<string> =>
    port === undefined ? '' : (await node.host.attempt(readHealth(port, path))).stdout
  const unreadable = name === 'schemas' ? unreadableIn(await ask('/health')) : []
  const ofMirror = name === 'mirror' && { mirror: mirrorStatusIn(await ask('/status')) }
  const expiresMs = used && firstCertificate(used.text)?.validToDate.getTime()
  return [{ name, isReady, lastWords, expiresMs, ...(unreadable.length > 0 && { unreadable }), ...ofMirror }]
}

/** Each mirror tells the status of the whole cluster. Null if none does, and undefined if no host has a mirror. */
export function mirrorStatusOf({ nodes }: Pick<ClusterFacts, 'nodes'>): MirrorStatus | null | undefined {
  const mirrors = nodes.flatMap(({ host }) => host?.companions ?? []).filter(({ name }) => name === 'mirror')
  return (mirrors.find(({ mirror }) => mirror) ?? mirrors[0])?.mirror
}

export function servicesOf({ nodes }: Pick<ClusterFacts, 'nodes'>): ServiceStatus[] {
  return COMPANION_NAMES.map((name) => ({
    name,
    nodes: nodes.map(({ id, host }) => ({
      node: id,
      ready: host?.companions?.find((one) => one.name === name)?.isReady ?? null,
    })),
  })).filter((service) => service.nodes.some(({ ready }) => ready !== null))
}

export function companionProblems({ nodes, nowMs }: ClusterFacts): Problem[] {
  const ofNodes = nodes.flatMap((node) =>
    (node.host?.companions ?? []).flatMap((facts): Problem[] => {
      const { title, hasOwnFindings } = companionNamed(facts.name)!
      const certificate = {
        name: `the certificate of ${title} on node ${node.id}`,
        expiresMs: facts.expiresMs ?? Infinity,
        ...cure`if cluster.yaml names your own certificate, replace its files. Then: [[npm run provision -- apply]]`,
      }
      const harm = {
        about: facts.name,
        severity: 'warning',
        why: `browsers and programs refuse ${title} with an expired certificate. The brokers are not affected.`,
      } as const
      return [
        ...(hasOwnFindings ? [] : readinessProblems(node, [facts])),
        ...certificateProblems(node, certificate, nowMs).map((problem) => ({ ...problem, ...harm })),
      ]
    }),
  )
  return [
    ...ofNodes,
    ...schemaProblems(nodes.flatMap(({ host }) => host?.companions ?? [])),
    ...mirrorProblems(mirrorStatusOf({ nodes })),
  ]
}
