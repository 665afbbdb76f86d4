/** Collects the warnings of a journey, to tell which of them the earlier release does not give. */
import { globSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { HOME } from '../../../provision/commands/host-layout.ts'
import { addToTranscript } from './operator.ts'
import type { Program } from './program.ts'
import type { World } from './world.ts'

/** What a rolling restart causes on a busy machine. Chance decides which of these a run sees. */
const OF_ANY_RESTART = [
  /^(kafkajs|librdkafka): .*(connect|not the leader|coordinator|rebalancing)/i,
  /^report \d: .*(Nothing listens at|closed the connection|Restoring store|is restored after)/,
  /^worker: This consumer has lost offset .*(its leader has changed|leads \S+, broker \d does not)$/,
  /^finding (quorum-slow|client-tls-fails) \(notice\)/,
  /^finding client-login-fails \(notice\): client "brokerkit-console" .* sent Metadata/,
]

/** Under the last release, a follower may lack deleted records that wait for their upload. It counts the gap once it is upgraded and leads. */
const GAP_IN_BUCKET = 'finding bucket-missed (notice)'

interface Warning {
  /** Equal for warnings that differ only in details. */
  readonly kind: string
  readonly line: string
}

export class Warnings {
  /** Those that came after the upgrade, and never before it. */
  readonly unknown: string[] = []
  readonly #formerKit: string
  readonly #formerSources: string
  readonly #known = new Set<string>()
  #alerts = 0
  #formerRelease: string | undefined
  #wasFormerRelease = true
  #inheritedGap: string | undefined

  constructor(formerKit: string) {
    const files = globSync('{broker,client,common,connect,console,mirror,schemas}/**/*.ts', {
      cwd: formerKit,
    })
    this.#formerKit = formerKit
    this.#formerSources = files.map((file) => readFileSync(path.join(formerKit, file), 'utf8')).join()
  }

  async collect(world: World, programs: readonly Program[], { areExpected = false } = {}): Promise<void> {
    const findings = (await world.operator.findings()).map(({ severity, kind, problem }) =>
      warning(`finding ${kind} (${severity})`, problem),
    )
    const found = [...findings, ...this.takeEvents(world, programs), ...(await this.#loggedOnHosts(world))]
    addToTranscript(['The warnings:', ...new Set(found.map(({ line }) => line))].join('\n'))
    await this.#checkGap(world, findings.find(({ kind }) => kind === GAP_IN_BUCKET)?.line)
    for (const { kind, line } of found) {
      if (
        kind === GAP_IN_BUCKET ||
        this.#known.has(kind) ||
        OF_ANY_RESTART.some((pattern) => pattern.test(line))
      )
        continue
      this.#known.add(kind)
      if (world.operator.kit !== this.#formerKit && !areExpected) this.unknown.push(line)
    }
  }

  /** Returns the alerts and the programs' lines since the last call. */
  takeEvents({ receiver }: World, programs: readonly Program[]): Warning[] {
    const alerts = receiver.alerts().slice(this.#alerts)
    this.#alerts += alerts.length
    const lines = programs.flatMap(({ name, stderr }) => stderr.splice(0).map((text) => `${name}: ${text}`))
    return [
      ...alerts
        .filter(({ status }) => status === 'firing')
        .map(({ labels, annotations }) => warning(`alert ${labels['alertname']}`, annotations['summary']!)),
      ...lines.map((line) => ({ kind: line.replaceAll(/\d+/g, 'N'), line })),
    ]
  }

  /** No gap may appear or grow while all brokers have today's release, not even in a power cut. */
  async #checkGap({ trial }: World, gap: string | undefined): Promise<void> {
    const release = await trial.onHost(trial.nodes[0]!, `readlink ${HOME}/current`)
    this.#formerRelease ??= release
    const isFormerRelease = release === this.#formerRelease
    if (isFormerRelease || this.#wasFormerRelease) this.#inheritedGap = gap
    else if (gap !== undefined && gap !== this.#inheritedGap) this.unknown.push(gap)
    this.#wasFormerRelease = isFormerRelease
  }

  /** The services' warnings that the earlier release lacks. The message of a log line is a fixed text in the sources. */
  async #loggedOnHosts({ trial }: World): Promise<Warning[]> {
    const grep = `grep -hE '^."level":"(warn|error|fatal)","time"' ${HOME}/*.log`
    const logs = await Promise.all(trial.nodes.map((id) => trial.onHost(id, grep)))
    const lines = logs.flatMap((text) => text.match(/.+/g) ?? [])
    const byMessage = new Map(lines.map((line) => [(JSON.parse(line) as { msg: string }).msg, line]))
    return [...byMessage]
      .filter(([message]) => !this.#formerSources.includes(message))
      .map(([message, line]) => warning(`log ${message}`, line))
  }
}

function warning(kind: string, text: string): Warning {
  return { kind, line: `${kind}: ${text}` }
}
