/** Tasks of the file source without Kafka. */
import { spawnSync } from 'node:child_process'
import { appendFileSync, writeFileSync } from 'node:fs'

import { fileSource } from '../../../../connect/connectors/file/source.ts'
import type { Position, SourceRecord, Value } from '../../../../connect/plugin/data.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { sourceContext } from '../../support/contexts.ts'

export const newPath = tempFolder()
const closers: (() => unknown)[] = []
afterEach(() => Promise.all(closers.splice(0).map((close) => close())))

export function follow(file: string, stored: readonly Position[] = [], more = {}) {
  const context = sourceContext(fileSource, { file, topic: 't', ...more }, stored)
  const batches = fileSource.read(context)[Symbol.asyncIterator]()
  const positions: Position[] = []
  closers.push(() => batches.return!())
  const next = async (count: number): Promise<Value[]> => {
    const values = []
    while (values.length < count)
      for (const item of (await batches.next()).value as (SourceRecord & Position)[]) {
        positions.push(item)
        if ('value' in item) values.push(item.value)
      }
    return values
  }
  return { context, next, positions }
}

export async function rotated(rotate: (from: string, to: string) => void) {
  const file = newPath('log')
  writeFileSync(file, 'old\n'.repeat(20_000))
  const first = follow(file)
  await first.next(20_000)
  appendFileSync(file, 'unread\n')
  rotate(file, `${file}.1`)
  writeFileSync(file, 'new\n')
  return { file, first }
}

/** Runs the command at the end of a message. */
export const followAdvice = (message: string, oldFile = ''): void =>
  void spawnSync('sh', ['-c', message.split(': ').at(-1)!.replace('OLD_FILE', oldFile)])
