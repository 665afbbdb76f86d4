/** Formats a line of the merged log stream for people, or as JSON. */
import { styleText } from 'node:util'

import type { LogEntry } from './log-stream.ts'
import { parseLine } from '../commands/log-line.ts'
import { inLine } from '../../diagnosis/words.ts'

type Colour = Parameters<typeof styleText>[0]

const NODE_COLOURS: readonly Colour[] = ['cyan', 'magenta', 'yellow', 'green', 'blue']
const LEVEL_COLOURS: Readonly<Record<string, Colour>> = { fatal: 'red', error: 'red', warn: 'yellow' }
const LEVEL_WIDTH = 'error'.length

/** "2026-11-21 12:00:00.123 node 1 broker  warn  a broker is gone  brokerId=2". */
export function formatEntry(entry: LogEntry, isColoured: boolean): string {
  const paint = (colour: Colour, text: string): string =>
    isColoured ? styleText(colour, text, { validateStream: false }) : text
  const who = paint(
    NODE_COLOURS[entry.node % NODE_COLOURS.length]!,
    `node ${entry.node} ${service(entry) ?? ''}`.padEnd(14),
  )
  if (entry.unit === undefined) return `${stamp(entry)} ${who} ${paint('bold', `-- ${inLine(entry.text)}`)}`
  const { level, message, fields } = parseLine(entry.text)
  const rest = Object.entries(fields).map(([key, value]) => ` ${key}=${valueText(value)}`)
  const said = inLine(message + rest.join(''))
  if (level === undefined) return `${stamp(entry)} ${who} ${said}`
  const colour = LEVEL_COLOURS[level]
  const shown = inLine(level).padEnd(LEVEL_WIDTH)
  return `${stamp(entry)} ${who} ${colour === undefined ? shown : paint(colour, shown)} ${said}`
}

export function entryJson(entry: LogEntry): object {
  const { node, timeMs, text } = entry
  const time = timeMs === undefined ? null : new Date(timeMs).toISOString()
  if (entry.unit === undefined) return { node, time, note: text }
  const { level, message, fields } = parseLine(text)
  return { node, unit: service(entry), time, level: level ?? null, message, fields }
}

function service({ unit }: LogEntry): string | undefined {
  return unit?.replace('.service', '')
}

function stamp({ timeMs }: LogEntry): string {
  return timeMs === undefined
    ? ' '.repeat('2026-11-21 12:00:00.123'.length)
    : new Date(timeMs).toISOString().replace('T', ' ').replace('Z', '')
}

function valueText(value: unknown): string {
  if (typeof value === 'string') return /^\S+$/.test(value) ? value : JSON.stringify(value)
  return JSON.stringify(value)
}
