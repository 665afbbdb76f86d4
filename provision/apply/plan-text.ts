/** Formats a plan for people: host by host, with files as diffs, and in colour on a terminal. */
import { styleText } from 'node:util'

import { undoneLines } from '../applied/undone.ts'
import { riskLine } from './risks.ts'
import type { Difference } from '../plan/difference.ts'
import type { HostsPlan, PlannedStage } from './apply-hosts.ts'
import { accessText } from '../steps/files.ts'
import type { ServiceChange } from '../steps/services.ts'

const WHAT_SECURE_DOES = {
  none: remarkLines(
    'Everybody who reaches a broker has all permissions. npm run provision -- secure would:',
    [
      "issue the brokers' certificates for TLS, and give User:ANONYMOUS all permissions, so that clients keep working",
      'restart the brokers one at a time, with ACLs and with mutual TLS between them on port 9091',
      'let the listeners for clients accept TLS and authentication as well as plaintext',
    ],
  ),
  optional: remarkLines(
    'Clients without authentication have all permissions. npm run provision -- secure --require would:',
    [
      'refuse clients without TLS or authentication, and remove the permissions of User:ANONYMOUS, without a restart',
    ],
  ),
  required: [],
}

export function formatPlan(
  plan: HostsPlan,
  output: { readonly isTTY?: boolean },
  fileName = 'cluster.yaml',
): string {
  const colour = colourFor(output)
  const { risks = [], undone = [] } = plan
  return [
    ...nodeSections(plan, output),
    ...remarkLines('Not changed by brokerkit:', joined(plan.remarks)),
    ...(plan.order.length < 2
      ? []
      : remarkLines('apply does this, in this order:', plan.order.map(stageLine))),
    ...remarkLines('apply refuses to restart without --accept-unavailable:', plan.unavailable),
    ...remarkLines(
      `apply refuses to remove brokers that have replicas. npm run provision -- set-brokers ${plan.processes} moves them first:`,
      plan.leaving,
    ),
    ...WHAT_SECURE_DOES[plan.security],
    ...remarkLines(
      'Review these changes carefully:',
      risks.map((risk) => colour('red', `!! ${riskLine(risk)}`)),
    ),
    ...(undone.length === 0
      ? []
      : [
          'apply refuses to undo changes that this checkout has never seen:',
          ...undoneLines(undone, fileName),
          '',
        ]),
    summary(plan),
  ].join('\n')
}

/** The differences and restarts, host by host. */
export function nodeSections(
  plan: Pick<HostsPlan, 'nodes' | 'differences' | 'services'>,
  output: { readonly isTTY?: boolean },
): string[] {
  const colour = colourFor(output)
  return plan.nodes.flatMap(({ id, name }) => {
    const differences = plan.differences.filter(({ node }) => node === id)
    const services = plan.services.filter(({ node }) => node === id)
    if (differences.length + services.length === 0) return [`node ${id} (${name}): nothing to do`]
    const lines = [...differences.flatMap((one) => differenceLines(one)), ...services.map(serviceLine)]
    return [colour('bold', `node ${id} (${name})`), ...lines.map((line) => painted(line, colour)), '']
  })
}

function colourFor({
  isTTY,
}: {
  readonly isTTY?: boolean
}): (format: Parameters<typeof styleText>[0], text: string) => string {
  return (format, text) => (isTTY === true ? styleText(format, text, { validateStream: false }) : text)
}

function differenceLines({ kind, name, before, after, access, diff }: Difference): string[] {
  const sign = before === null ? '+' : after === null ? '-' : '~'
  const accessNote =
    access === undefined ? '' : `  ${accessText(access.before)} → ${accessText(access.after)}`
  if (diff !== undefined)
    return [`  ${sign} ${kind} ${name}${accessNote}`, ...diff.map((line) => `      ${line}`)]
  const change = before === null ? `: ${after}` : after === null ? `: ${before}` : `: ${before} → ${after}`
  return [`  ${sign} ${kind} ${name}${change}`]
}

function serviceLine({ unit, what, because }: ServiceChange): string {
  return `  ! ${what} ${unit}: ${because}`
}

/** "node 1, 2: change settings", "node 3: change certificates and restart quorum.service, broker.service". */
function stageLine({ nodes, what, steps, units }: PlannedStage): string {
  const change = steps.length === 0 ? [] : [`change ${steps.join(', ')}`]
  const service = units.length === 0 ? [] : [`${what} ${units.join(', ')}`]
  return `node ${nodes.join(', ')}: ${[...change, ...service].join(' and ')}`
}

function painted(
  line: string,
  colour: (format: 'red' | 'green' | 'cyan' | 'yellow', text: string) => string,
): string {
  if (/^ {6}-|^ {2}- /.test(line)) return colour('red', line)
  if (/^ {6}\+|^ {2}\+ /.test(line)) return colour('green', line)
  if (/^ {6}@@/.test(line)) return colour('cyan', line)
  return /^ {2}[~!] /.test(line) ? colour('yellow', line) : line
}

/** Says a remark once if several nodes have it. */
function joined(remarks: readonly string[]): string[] {
  const ofNode = /^node (\d+)(?: \(.*?\))? (?=has )/
  return Array.from(
    Map.groupBy(remarks, (remark) => remark.replace(ofNode, '')),
    ([rest, same]) => {
      const ids = same.flatMap((remark) => ofNode.exec(remark)?.[1] ?? [])
      return ids.length < 2 ? same[0]! : `each of the nodes ${ids.join(', ')} ${rest}`
    },
  )
}

function remarkLines(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`), '']
}

function summary({ differences, services, nodes, undone = [] }: HostsPlan): string {
  const concerned = new Set([...differences, ...services].map(({ node }) => node))
  if (concerned.size === 0) return '0 changes: the cluster is up to date.'
  const count = (what: string): number => services.filter((change) => change.what === what).length
  return (
    `${differences.length} to change, ${count('start')} to start, ${count('restart')} to restart on ` +
    `${concerned.size} of ${nodes.length} hosts. ${undone.length === 0 ? 'npm run provision -- apply makes these changes' : 'apply refuses it'}.`
  )
}
