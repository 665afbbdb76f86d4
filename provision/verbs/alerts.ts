/** `alert-secret`, `alert-test` and `silence` set up, try and quiet the alerts. */
import { Argument, InvalidArgumentError, Option } from 'commander'

import { durationOf } from '../../common/units.ts'
import { checkChannelSecret, ruleChoices } from '../../console/alerts/check.ts'
import { RULE_NAMES } from '../../console/alerts/rules.ts'
import type { AlertSettings } from '../../console/alerts/settings.ts'
import { addSilence, endSilence, getAlerts, testChannels, type Silence } from '../../console/api/alerts.ts'
import { EXIT_CODES, type Outcome } from '../operator/outcome.ts'
import { inLine } from '../../diagnosis/words.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import { formatTable } from '../operator/table.ts'
import { askConsole, secretOutcome } from './consoles.ts'
import { clusterNameOption, nodeOption, verb, type Place } from './verb.ts'

const TRY_IT = 'To try it: npm run provision -- alert-test'

export const alertSecret = verb({
  name: 'alert-secret',
  summary: 'set the URL or key of a channel for alerts',
  description:
    "Asks for the secret that a channel in alerts.channels names, or reads it from standard input. It is the channel's URL, or the " +
    'integration key for PagerDuty. The consoles use it at once, and no broker restarts.',
  arguments: [new Argument('<name>', "the value of the channel's key secret")],
  options: [clusterNameOption()],
  async hosts({ target, ...options }, _, [name = '']) {
    const secret = await channelSecret(name, target.clusterFile?.alerts?.channels ?? {}, 'cluster.yaml')
    const { setChannelSecret } = await import('../apply/service-secret.ts')
    const next = `If the channel is new, run apply. ${TRY_IT}`
    return secretOutcome(`the secret ${name}`, await setChannelSecret(target, options, name, secret), next)
  },
  async local({ folder }, _, [name = '']) {
    const { localAlerts, setLocalChannelSecret } = await import('../local/console-local.ts')
    const { file, alerts } = await localAlerts(folder)
    await setLocalChannelSecret(folder, name, await channelSecret(name, alerts.channels, file))
    return {
      exitCode: EXIT_CODES.done,
      text: `The console has the secret ${name}. ${TRY_IT}`,
      json: { ok: true },
    }
  },
})

/** Reads the secret, and checks it for each channel that uses it. */
async function channelSecret(
  name: string,
  channels: AlertSettings['channels'],
  file: string,
): Promise<string> {
  const using = Object.values(channels).filter(({ secret }) => secret === name)
  if (using.length === 0) {
    const names = [...new Set(Object.values(channels).map(({ secret }) => secret))]
    // The argument is not shown, because it may be the secret itself.
    throw new ProvisionError(
      names.length > 0
        ? `no channel in ${file} has a secret of that name. The names are ${names.join(', ')}`
        : `${file} has no channel. First write one there, such as: alerts: { channels: { ops: { kind: slack, secret: slack-ops } } }`,
    )
  }
  const { readSecret } = await import('../operator/secret-input.ts')
  const secret = (await readSecret(`the secret ${name}`)).trim()
  const problem = using.map(({ kind }) => checkChannelSecret(kind, secret)).find(Boolean)
  if (problem !== undefined) throw new UsageError(`${problem} Nothing was changed.`)
  return secret
}

/** `channel` is null if the node's console could not be asked. `node` is null on this machine. */
interface TestResult {
  readonly node: number | null
  readonly channel: string | null
  readonly error: string | null
}

export const alertTest = verb<{ readonly node?: number }>({
  name: 'alert-test',
  summary: 'send a test message through every channel, from every node',
  description:
    'Sends a test message through each channel. Each node sends its own, because any node may have to report a failure, and each has its ' +
    'own network route. Exits with 3 if a message did not get through.',
  arguments: [new Argument('[channel]', 'only this channel')],
  options: [nodeOption('send only from this node')],
  async hosts({ target, progress }, { node: only }, [channel]) {
    const [{ nodesMeant }, { openConsole }, { callConsole }] = await Promise.all([
      import('../hosts/fleet.ts'),
      import('../cluster/find-console.ts'),
      import('../cluster/console-calls.ts'),
    ])
    const nodes = nodesMeant(target, only)
    const testFrom = async (node: (typeof nodes)[number]): Promise<TestResult[]> => {
      try {
        const opened = await openConsole(target, node)
        const results = await callConsole(opened, testChannels, inputOf(channel)).finally(() =>
          opened.close(),
        )
        return results.map((result) => ({ node: node.id, ...result }))
      } catch (error) {
        if (!(error instanceof ProvisionError)) throw error
        return [{ node: node.id, channel: null, error: error.message }]
      }
    }
    return tested((await progress.step('send', () => Promise.all(nodes.map(testFrom)))).flat())
  },
  async local(place, _, [channel]) {
    const results = await askConsole(place, testChannels, inputOf(channel))
    return tested(results.map((result) => ({ node: null, ...result })))
  },
})

function inputOf(channel: string | undefined): { channel?: string } {
  return channel === undefined ? {} : { channel }
}

function tested(results: readonly TestResult[]): Outcome {
  if (results.length === 0)
    throw new ProvisionError(
      'the consoles have no channel. Write one under alerts.channels (docs/alerts.md), and run: npm run provision',
    )
  const ok = results.every(({ error }) => error === null)
  const rows = results.map(({ node, channel, error }) => [
    ...(node === null ? [] : [`node ${node}`]),
    channel ?? '-',
    error === null ? 'sent' : `FAILED: ${inLine(error, 500)}`,
  ])
  return {
    exitCode: ok ? EXIT_CODES.done : EXIT_CODES.unwell,
    text: formatTable(rows),
    json: { ok, results },
  }
}

interface SilenceOptions {
  readonly for?: number
  readonly reason?: string
  readonly rule?: string
  readonly node?: number
  readonly end?: string
}

export const silence = verb<SilenceOptions>({
  name: 'silence',
  summary: 'silence alerts for a while; list or end silences',
  description:
    'With --for and --reason, silences all alerts, or those of one rule or node. A problem that outlasts the silence is then reported. ' +
    "Without options, lists the silences. For example:\nsilence --node 2 --for 2h --reason 'new disk'",
  options: [
    new Option('--for <time>', 'how long: 30m, 2h, 1d').argParser(parseDuration),
    new Option('--reason <text>', 'why, for your colleagues'),
    new Option('--rule <name>', 'only the alerts of this rule').argParser(parseRule),
    nodeOption('only the alerts about this node'),
    new Option('--end <id>', 'end this silence now').conflicts(['for', 'reason', 'rule', 'node']),
  ],
  hosts: changeSilences,
  local: changeSilences,
})

async function changeSilences(
  place: Place,
  { for: forMs, reason, rule, node, end }: SilenceOptions,
): Promise<Outcome> {
  const done = (text: string, json: object): Outcome => ({
    exitCode: EXIT_CODES.done,
    text,
    json: { ok: true, ...json },
  })
  if (end !== undefined) {
    await askConsole(place, endSilence, { id: end })
    return done(`The silence ${end} has ended.`, { ended: end })
  }
  if ([forMs, reason, rule, node].every((option) => option === undefined)) {
    const { silences } = await askConsole(place, getAlerts, {})
    return done(silences.length === 0 ? 'There is no silence.' : silenceTable(silences), { silences })
  }
  if (forMs === undefined || reason === undefined)
    throw new UsageError("a silence needs an end and a reason, such as: --for 2h --reason 'new disk'")
  const added = await askConsole(place, addSilence, {
    forMs,
    reason,
    ...(rule !== undefined && { rule }),
    ...(node !== undefined && { node }),
  })
  return done(
    `${silenceTable([added])}\n\nTo end it earlier: npm run provision -- silence --end ${added.id}`,
    { silence: added },
  )
}

function silenceTable(silences: readonly Silence[]): string {
  return formatTable([
    ['id', 'rule', 'node', 'until', 'by', 'reason'],
    ...silences.map(({ id, rule, node, group, untilMs, by, reason }) => [
      id,
      `${rule ?? 'all'}${group === undefined ? '' : ` of group ${inLine(group)}`}`,
      String(node ?? 'all'),
      `${new Date(untilMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`,
      inLine(by),
      inLine(reason),
    ]),
  ])
}

function parseDuration(text: string): number {
  const ms = durationOf(text)
  if (ms !== undefined) return ms
  throw new InvalidArgumentError('A time has a unit: 30m, 2h or 1d.')
}

function parseRule(text: string): string {
  if (RULE_NAMES.includes(text)) return text
  throw new InvalidArgumentError(ruleChoices(text))
}
