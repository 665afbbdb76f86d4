/**
 * Finds the last messages of a service that still matter: those of the running process, or why the previous one ended.
 */
import { askLastWords } from '../commands/last-words.ts'
import { isRunning, type UnitState } from '../commands/units.ts'
import { parseLastWords, parseLine, type LogLine } from '../commands/log-line.ts'
import { OUTPUT_FILES, type Unit } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'

/** How long before its end a process may log the reason. */
const ENDING_MS = 60_000
/** After a refused system call, a broker waits 15 s before it ends. systemd starts the next one 2 s later. */
const BEFORE_RESTART_MS = 20_000

/**
 * The last messages of a process: from our broker, Node.js, V8 or etcd, from a program that the unit runs before them, and
 * from systemd if the process could not write one.
 */
const ENDINGS = [
  /^broker (?:cannot start|failed): (.+)/,
  /^(?:FATAL ERROR|panic): (.+)/,
  /^((?:[A-Z]\w*)?Error(?: \[\w+\])?: .+)/,
  /^((?:\/\S+|sha256sum): .+)/,
  /(Watchdog timeout|killed by the OOM killer)/,
]

type Life = Pick<UnitState, 'active' | 'sub' | 'restarts' | 'startedMs' | 'endedMs'>

export async function readLastWords({ host }: Node, unit: Unit, bytes?: number): Promise<LogLine[]> {
  const { stdout } = await host.run(askLastWords(unit, OUTPUT_FILES[unit], bytes))
  return parseLastWords(unit, stdout)
}

/** Returns the messages of the running process. Empty if none runs. */
export function saidNow(state: Life, words: readonly LogLine[]): LogLine[] {
  const { startedMs } = state
  if (!isRunning(state) || startedMs === undefined) return []
  return words.filter(({ timeMs }) => timeMs !== undefined && timeMs >= startedMs)
}

/**
 * Returns why the last process ended, in its own words. If a process runs, this is about the one before it, so it also
 * explains a service that fails again and again. Undefined if the process gave no reason or was stopped.
 */
export function whyEnded(state: Life, words: readonly LogLine[]): string | undefined {
  const { startedMs, endedMs = startedMs, restarts } = state
  const runs = isRunning(state)
  if (runs && restarts === 0) return undefined
  if (startedMs === undefined || endedMs === undefined) {
    // The unit has failed before its process was started.
    const hasFailed = state.active === 'failed' || state.sub === 'auto-restart'
    return hasFailed ? lastEnding(words.filter(({ isLast }) => isLast)) : undefined
  }
  const sinceMs = runs ? startedMs - BEFORE_RESTART_MS : Math.max(startedMs, endedMs - ENDING_MS)
  const counts = ({ timeMs, isLast }: LogLine): boolean =>
    (timeMs !== undefined && timeMs >= sinceMs && !(runs && timeMs >= startedMs)) ||
    (isLast === true && !runs)
  return lastEnding(words.filter(counts))
}

function lastEnding(words: readonly LogLine[]): string | undefined {
  return words
    .toReversed()
    .map(({ text }) => endingOf(text))
    .find((why) => why !== undefined)
}

function endingOf(text: string): string | undefined {
  const { level, message, fields } = parseLine(text)
  // If the other members have removed this one, etcd logs that only as a warning, and exits with 0.
  if (level === 'fatal' || level === 'panic' || message === 'server error')
    return typeof fields['error'] === 'string' ? fields['error'] : message
  if (message === 'failed to verify flags') return `${message}: ${String(fields['error'])}`
  return ENDINGS.map((pattern) => pattern.exec(text)?.[1]).find((why) => why !== undefined)
}
