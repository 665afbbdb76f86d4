/** The words in which the cases are written. Data is the text of a JsonConverter's envelope. */
import type { Properties } from '../../../connect/plugin/settings.ts'

export interface Case {
  readonly plugin: string
  readonly settings: Properties
  readonly key?: string
  readonly value?: string
  /** What a converter reads, in Latin-1. Without it, the converter writes the value. */
  readonly bytes?: string
  /** Where we differ from Java on purpose: a part of our answer that Java's answer lacks. */
  readonly ours?: string
}
type Input = Omit<Case, 'plugin' | 'settings'>

/** Each line of settings, such as `a=1;b=2`, with each input. A string is the value. */
export function cases(plugin: string, lines: readonly string[], inputs: readonly (Input | string)[]): Case[] {
  return lines.flatMap((line) => {
    const settings = Object.fromEntries(
      line.matchAll(/([^=;]+)=([^;]*)/g).map(([, key, text]) => [key!, text!]),
    )
    return inputs.map((input) => ({
      plugin,
      settings,
      ...(typeof input === 'string' ? { value: input } : input),
    }))
  })
}

type Type = string | object
const schemaOf = (type: Type): object => (typeof type === 'string' ? { type } : type)

export const typed = (type: Type, payload: string): string =>
  `{"schema":${JSON.stringify(schemaOf(type))},"payload":${payload}}`
export const plain = (payload: string): string => `{"schema":null,"payload":${payload}}`
export const optional = (type: Type, usual?: unknown): object => ({
  ...schemaOf(type),
  optional: true,
  default: usual,
})
export const struct = (fields: Record<string, Type>, more = {}): object => ({
  type: 'struct',
  fields: Object.entries(fields).map(([field, type]) => ({ ...schemaOf(type), field })),
  ...more,
})

const logical = (type: string, name: string): object => ({
  type,
  name: `org.apache.kafka.connect.data.${name}`,
  version: 1,
})
export const decimal = (scale: number): object => ({
  ...logical('bytes', 'Decimal'),
  parameters: { scale: String(scale) },
})
export const DATE = logical('int32', 'Date')
export const TIME = logical('int32', 'Time')
export const TIMESTAMP = logical('int64', 'Timestamp')
export const NO_DEFAULTS = 'replace.null.with.default=false'
