/** Events in a form that two runs have in common: sorted by topic, without times and LSNs, and with each part of a schema only once. */
import { hash } from 'node:crypto'
import path from 'node:path'

import type { TextRecord } from './topic-reader.ts'

export const recordingOf = (variant: string): string =>
  path.resolve(import.meta.dirname, `../../../fixtures/debezium/${variant}.txt`)

export function linesOf(records: readonly TextRecord[]): string[] {
  const lines: string[] = []
  const nameOf = (schema: string): string => {
    const name = `#${hash('sha1', schema).slice(0, 6)}`
    if (!lines.includes(`${name} ${schema}`)) lines.push(`${name} ${schema}`)
    return name
  }
  const short = (json: string | null): string =>
    String(json)
      .replaceAll(/\{"type":"struct","fields":\[[^[\]]*\]/g, nameOf)
      .replace(/(?<=^\{"schema":).*(?=,"payload":)/, nameOf)
  for (const { topic, key, value, headers } of records.toSorted(
    (a, b) => Number(a.topic > b.topic) - Number(a.topic < b.topic),
  )) {
    const line = `${topic} ${short(key)} ${short(value)} ${headers.map((header) => header.join('=')).join()}`
    lines.push(
      line
        .trim()
        .replaceAll(/("(?:ts_[mun]s|lsn|txId)":)\d+/g, '$1N')
        .replaceAll(/"id":"\d+:\d+"/g, '"id":"N:N"')
        .replace(/"sequence":"\[(null|\\"\d+\\"),\\"\d+\\"\]"/, '"sequence":N')
        .replace(/runId=[\da-f-]{36}/, 'runId=N')
        .replace(/io\.debezium[\w.$]+MessageId@\w+/, 'message')
        .replaceAll(
          /(x|eHh4|1,|"d41d[\w-]+",)\1{99,}/g,
          (all, part: string) => `(${all.length / part.length} times ${part})`,
        ),
    )
  }
  return lines
}
