/** Each line of a file becomes a record. */
import { createReadStream, statSync } from 'node:fs'
import type { Readable } from 'node:stream'

import type { Schema } from '../../plugin/data.ts'
import { defineSource, type SourceItem } from '../../plugin/plugins.ts'
import { setting } from '../../plugin/settings.ts'
import { KEEP_ORDER } from '../keep-order.ts'
import { FollowedFile } from './followed-file.ts'
import { encodingNamed, encodingOf, type Line, LineSplitter } from './line-splitter.ts'

const valueSchema: Schema = { type: 'string' }
/** The stored position counts bytes, so a fix must leave the lines before it as they are. */
const ENCODING_FIX =
  'If all lines of the file are in Latin-1, set encoding=latin1, or else name their encoding there. If only this line is wrong, correct it. ' +
  'Do not convert the lines before it, because the task goes on at their last byte.'

export const fileSource = defineSource({
  name: 'org.apache.kafka.connect.file.FileStreamSourceConnector',
  taskClass: 'org.apache.kafka.connect.file.FileStreamSourceTask',
  settings: {
    file: setting.path({ optional: true, doc: "The file to read. Default: the worker's standard input." }),
    topic: setting.topic({ doc: 'The topic for the lines.' }),
    encoding: setting.custom(encodingNamed, {
      optional: true,
      doc: 'The encoding of a file without a byte order mark, such as `latin1` or `UTF-16LE`. Default: UTF-8.',
    }),
    'max.line.bytes': setting.integer({
      default: 1_000_000,
      min: 1,
      max: 2 ** 28,
      doc: 'A longer line is a bad record.',
    }),
    ...KEEP_ORDER,
  },
  ignored: ['batch.size'],
  keepsOrder: (settings) => settings['keep.order'],
  isExact: ({ file }) => file !== undefined,

  async *read(context) {
    const { file, topic, encoding, 'max.line.bytes': maxBytes } = context.settings
    const name = file ?? 'the input'
    const kind = file === undefined ? undefined : statSync(file, { throwIfNoEntry: false })
    if (kind?.isDirectory()) throw new Error(`file is ${file}, which is a folder. Name one file.`)
    const followed =
      file !== undefined && (kind?.isFile() ?? true)
        ? new FollowedFile(file, maxBytes, encoding, context)
        : undefined
    const partition = { filename: file ?? null }
    const batches =
      followed?.lines(context.offsets.get(partition)) ??
      linesOf(file === undefined ? process.stdin : createReadStream(file), maxBytes, (head) =>
        encodingOf(head, name, encoding),
      )
    for await (const lines of batches) {
      const timestamp = Date.now()
      const items: SourceItem[] = []
      for (const line of lines) {
        const offset = followed?.offsetOf(line)
        if (line.text !== undefined)
          items.push({ partition, offset, topic, value: line.text, valueSchema, timestamp })
        else {
          yield items.splice(0)
          const place = `Line ${(await followed?.numberOf(line)) ?? line.number} of ${name}, which ends at byte ${line.end},`
          context.reject(
            new Error(
              line.isTooLong
                ? `${place} is longer than max.line.bytes=${maxBytes}, so it is not in ${topic}.`
                : `${place} cannot be decoded, so it is not in ${topic}. ${ENCODING_FIX}`,
            ),
          )
          if (offset) items.push({ partition, offset })
        }
      }
      yield items
    }
  },
})

/** A pipe cannot be read again, so its lines have no offsets. */
async function* linesOf(
  pipe: Readable,
  maxBytes: number,
  encodingFor: (head: Buffer) => string,
): AsyncGenerator<Line[]> {
  let splitter
  for await (const chunk of pipe as AsyncIterable<Buffer>)
    yield (splitter ??= new LineSplitter(maxBytes, encodingFor(chunk))).add(chunk)
  yield splitter?.finish() ?? []
}
