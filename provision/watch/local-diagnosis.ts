/** Decides what is wrong with the cluster on this machine, as a pure function. The checks are those of hosts and of the console. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { DiskSpace } from '../../broker/storage/disk-space.ts'
import { bucketProblems, type BucketStatus } from '../../diagnosis/bucket-problems.ts'
import { certificateProblems, withoutFailedHandshakes } from '../../diagnosis/certificate-problems.ts'
import { staleProblems, withReported, type ConsoleHealth } from '../../diagnosis/console-problems.ts'
import { strayProblems, usedProblems, WITH_TIERS } from '../../diagnosis/disk-problems.ts'
import { problemsOfChecks } from '../../diagnosis/failed-check.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { nodeProblems, type NodeSigns } from '../../diagnosis/node-problems.ts'
import type { Place } from '../../diagnosis/places.ts'
import { inLine } from '../../diagnosis/words.ts'
import type { KeyLack } from '../cluster/topic-keys.ts'
import { keyProblem } from './key-problems.ts'
import { partitionProblems } from './partition-problems.ts'
import type { Readiness } from '../../diagnosis/readiness.ts'
import { isKeyFile } from '../../broker/config/keys/broker-encryption.ts'
import { fix, run, say } from '../../diagnosis/steps.ts'
import { toolOptions } from '../../diagnosis/tool-options.ts'
import { type SymptomFacts, symptomProblems } from './symptoms.ts'
import { withEvidence } from '../../diagnosis/evidence.ts'
import { parseLastWords } from '../commands/log-line.ts'
import { errorLines } from './error-lines.ts'
import { cutOffRegistry, unreadableSchemas } from '../../diagnosis/schema-problems.ts'
import type { MirrorStatus } from '../../common/mirror.ts'
import { mirrorProblems } from '../../diagnosis/mirror-problems.ts'

export interface LocalFacts {
  readonly folder: string
  readonly nowMs: number
  readonly nodes: readonly LocalNodeFacts[]
  /** Why no running broker answers. */
  readonly unanswered: string | undefined
  /** Why the file of the metadata cannot be read. */
  readonly unreadable: string | undefined
  /** Undefined unless a broker says that partitions are not well. */
  readonly image: Pick<MetadataImage, 'topics' | 'brokers' | 'brokerConfigs'> | undefined
  readonly minInsyncReplicas: number
  readonly space: Pick<DiskSpace, 'totalBytes' | 'usableBytes'>
  /** Why the brokers accept no records. */
  readonly lackOfRoom: string | undefined
  /** Whether somebody has opened a listener of a secure cluster. */
  readonly isOpened: boolean
  readonly clients?: SymptomFacts
  readonly missingKeys: readonly KeyLack[]
  readonly bucket?: BucketStatus | undefined
  readonly mirror?: MirrorStatus | null | undefined
  readonly services?: readonly (Readiness & { readonly output: string })[]
  /** Only if the console runs. */
  readonly console?: ConsoleHealth | undefined
}

export interface LocalNodeFacts extends Pick<NodeSigns, 'node' | 'brokers'> {
  /** `failed`: its process has ended, but nobody has stopped it. */
  readonly state: 'running' | 'stopped' | 'failed'
  /** The end of its log. */
  readonly output?: string
  readonly certificateEndMs: number | undefined
  /** The names of the logs that its brokers have set aside. */
  readonly strays?: readonly string[]
}

function openedProblem(bootstrap = 'HOST:9092'): Problem {
  return {
    kind: 'security-not-enforced',
    severity: 'critical',
    text: 'clients get in without TLS and without authentication',
    cause: 'security.optional.listeners is set.',
    ...fix`as an administrator: [[kafka-configs ${toolOptions({ bootstrap, isSecure: true })} --alter --entity-type brokers --entity-default --add-config 'security.optional.listeners=[]']]. For a value of one broker, use --entity-name ID`,
  }
}

export function diagnoseLocal(facts: LocalFacts): Finding[] {
  const { folder, image, nowMs, minInsyncReplicas, unreadable } = facts
  const place: Place = { kind: 'local', folder }
  const nodes = facts.nodes.map(({ node }) => node)
  const hasTiers = facts.bucket?.nodes.some(({ tieredReplicas }) => tieredReplicas !== undefined)
  const reporters = [{ health: facts.console, nowMs }]
  const means = { hasBucket: facts.bucket !== undefined, tools: facts.clients ?? 'HOST:9092' }
  const problems = problemsOfChecks({
    'the brokers': () => brokerProblems(facts, place),
    'the partitions': () =>
      image === undefined ? [] : partitionProblems(image, { nodes, minInsyncReplicas }, means),
    'the disk': () =>
      diskProblems(facts).map((problem) => (hasTiers ? { ...problem, ...say(WITH_TIERS) } : problem)),
    'the logs': () => facts.nodes.flatMap(({ node, strays }) => strayProblems(node, strays)),
    'the bucket': () => bucketProblems(facts.bucket),
    'what clients get': () => (facts.clients ? symptomProblems(facts.clients, nodes, place) : []),
    'the certificates': () =>
      facts.nodes.flatMap(({ node, certificateEndMs: expiresMs = Infinity }) =>
        certificateProblems(node, { name: `the certificate of broker ${node.id}`, expiresMs }, nowMs),
      ),
    'the keys': () =>
      facts.missingKeys.map((lack) => ({
        ...keyProblem(lack, nodes),
        ...(isKeyFile(lack.master) && run(`npm run provision -- master-key ${lack.master}`)),
      })),
    "the console's report": () => staleProblems(reporters),
    'the channels': () =>
      (facts.console?.channels ?? []).flatMap(({ name, error }): Problem[] =>
        error === null
          ? []
          : [
              {
                kind: 'channel-broken',
                about: name,
                text: `the console cannot send to the channel ${inLine(name)}: ${inLine(error)}`,
                ...run('npm run provision -- alert-test'),
              },
            ],
      ),
    'the other services': () =>
      (facts.services ?? [])
        .filter(({ isReady }) => !isReady)
        .map(({ name, output, failure }): Problem => ({
          kind: 'service-down',
          about: name,
          text: `${name} is not ready. Its output is in ${output}`,
          why: 'the brokers are not affected.',
          ...run('npm run provision -- apply'),
          ...(failure !== undefined && cutOffRegistry(name, failure)),
        })),
    'the schemas': () => unreadableSchemas(facts.services ?? [], facts.clients),
    'the mirror': () => mirrorProblems(facts.mirror),
    security: () => (facts.isOpened ? [openedProblem(facts.clients?.bootstrap)] : []),
    'the metadata': () =>
      unreadable === undefined ? [] : [{ kind: 'quorum-corrupt', text: inLine(unreadable) } as const],
  })
  const errors = facts.nodes.flatMap(({ node, output = '' }) =>
    errorLines(node.id, parseLastWords('broker', output), nowMs),
  )
  return withEvidence(withReported(findingsOf(withoutFailedHandshakes(problems), place), reporters), errors)
}

function brokerProblems({ nodes, unanswered }: LocalFacts, place: Place): Problem[] {
  if (nodes.every(({ state }) => state !== 'running')) {
    const cause = nodes.every(({ state }) => state === 'stopped')
      ? 'the cluster was stopped.'
      : 'this machine was restarted, or the brokers were killed or have crashed.'
    return [
      { kind: 'no-broker-answers', text: 'no broker serves', cause, ...run('npm run provision -- start') },
    ]
  }
  // Without an answer, nobody knows which of the running brokers serve.
  const known = nodes.filter(({ state }) => unanswered === undefined || state !== 'running')
  return [
    ...(unanswered === undefined
      ? []
      : [{ kind: 'no-broker-answers', text: `no broker answers: ${inLine(unanswered)}` } as const]),
    ...known.flatMap(({ node, brokers, state }) =>
      nodeProblems({ node, brokers, service: { state } }, place),
    ),
  ]
}

function diskProblems({ folder, space: { totalBytes, usableBytes }, lackOfRoom }: LocalFacts): Problem[] {
  if (lackOfRoom !== undefined) return [{ kind: 'disk-below-reserve', text: lackOfRoom }]
  return usedProblems(undefined, `the disk of ${folder}`, Math.round((1 - usableBytes / totalBytes) * 100))
}
