/** `logs` shows the output of the services of all nodes as one stream. */
import { once } from 'node:events'
import process from 'node:process'
import type { Writable } from 'node:stream'

import { InvalidArgumentError, Option } from 'commander'

import { timeOf } from '../../common/units.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { COMPANION_NAMES, type CompanionName } from '../cluster-file/companions/list.ts'
import { AUDIT_MARK } from '../commands/log-line.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { untilTold } from './interruptible.ts'
import { nodeOption, verb } from './verb.ts'

interface LogsOptions {
  readonly node?: number
  readonly unit?: 'broker' | 'quorum' | CompanionName
  readonly audit?: true
  readonly lines?: number
  /** In milliseconds since 1970. */
  readonly since?: number
  /** False with --no-follow. */
  readonly follow?: boolean
}

const DEFAULT_LINES = 20
const MAX_LINES = 100_000

export const logs = verb<LogsOptions>({
  name: 'logs',
  summary: 'follow the logs of all nodes in one stream',
  description:
    'Shows the logs of the brokers and the quorum on all nodes, as one stream in order of time, until you press Ctrl+C. ' +
    'With --json: one object per line.',
  options: [
    nodeOption('show only this node'),
    new Option('--unit <unit>', 'show only this service').choices(['broker', 'quorum', ...COMPANION_NAMES]),
    new Option(
      '--audit',
      "show only the brokers' audit lines: logins, refusals, and who changed what",
    ).conflicts('unit'),
    new Option(
      '--lines <n>',
      `start with the last <n> lines of each service (default: ${DEFAULT_LINES})`,
    ).argParser(parseLines),
    new Option(
      '--since <time>',
      'start this long ago (10m, 2h, 3d), or at this time (2026-11-21T12:00:00Z)',
    ).argParser(parseSince),
    new Option('--no-follow', 'print the lines that exist now, then exit'),
  ],
  async hosts({ target, json = false }, { node, unit, audit, lines = DEFAULT_LINES, since, follow = true }) {
    const [
      { connectForStreams, nodesMeant, settingsOf },
      { UNITS },
      { streamLogs },
      { entryJson, formatEntry },
    ] = await Promise.all([
      import('../hosts/fleet.ts'),
      import('../steps/unit-states.ts'),
      import('../watch/log-stream.ts'),
      import('../watch/log-text.ts'),
    ])
    const file = settingsOf(target)
    const nodes = nodesMeant(target, node).map((inventory) => {
      return { id: inventory.id, connect: () => connectForStreams(inventory, file) }
    })
    const service = audit ? 'broker' : unit
    const isColoured = process.stdout.isTTY
    await untilTold(process.stdout, (signal) =>
      streamLogs(nodes, {
        units: service === undefined ? UNITS : [`${service}.service`],
        ...(audit && { only: AUDIT_MARK }),
        start: since === undefined ? { lines } : { sinceMs: since },
        follow,
        clock: systemClock,
        signal,
        write: (entry) =>
          print(
            process.stdout,
            json ? JSON.stringify(entryJson(entry)) : formatEntry(entry, isColoured),
            signal,
          ),
      }),
    )
    return { exitCode: EXIT_CODES.done, text: '', json: null }
  },
  local: { instead: 'tail -F .brokerkit/local/broker*/broker.log .brokerkit/local/console/console.log' },
})

/** Waits if the reader of the output is slow. */
async function print(output: Writable, line: string, signal: AbortSignal): Promise<void> {
  if (signal.aborted || output.write(`${line}\n`)) return
  await once(output, 'drain', { signal }).catch(() => {})
}

function parseLines(text: string): number {
  if (/^\d{1,6}$/.test(text) && Number(text) <= MAX_LINES) return Number(text)
  throw new InvalidArgumentError(`A number of lines is from 0 to ${MAX_LINES}.`)
}

export function parseSince(text: string): number {
  // A day alone is in UTC. Date.parse also reads what `date` prints, but it would take "5" for May 2001.
  const timeMs =
    timeOf(text, Date.now(), /^[\d-]+$/.test(text) ? 'utc' : 'local') ??
    (/\b(19[7-9]|20\d)\d\b/.test(text) ? Date.parse(text) : Number.NaN)
  if (!Number.isNaN(timeMs)) return timeMs
  throw new InvalidArgumentError('A time is 30s, 10m, 2h or 3d ago, or a date like 2026-11-21T12:00:00Z.')
}
