/** The value of each record becomes a line of a file. */
import { open, realpath } from 'node:fs/promises'
import path from 'node:path'

import { syncFolder } from '../../../common/runtime/sync-folder.ts'
import { valueText } from '../../convert/value-text.ts'
import { defineSink } from '../../plugin/plugins.ts'
import { setting } from '../../plugin/settings.ts'

const LINE_END = Buffer.from('\n')

export const fileSink = defineSink({
  name: 'org.apache.kafka.connect.file.FileStreamSinkConnector',
  taskClass: 'org.apache.kafka.connect.file.FileStreamSinkTask',
  settings: {
    file: setting.path({
      optional: true,
      doc: "The file to append to. Default: the worker's standard output.",
    }),
  },

  async open({ settings: { file }, task }) {
    const write = file === undefined ? print : (bytes: Buffer) => append(file, bytes, task.count === 1)
    await write(Buffer.alloc(0))
    return {
      write: (records) =>
        write(
          Buffer.concat(
            records.flatMap(({ value, valueSchema }) => [
              value instanceof Uint8Array ? value : Buffer.from(valueText(value, valueSchema)),
              LINE_END,
            ]),
          ),
        ),
    }
  },
})

function print(bytes: Buffer): Promise<void> {
  return new Promise((resolve, reject) =>
    process.stdout.write(bytes, (error) => (error ? reject(error) : resolve())),
  )
}

/** Opens the file each time, so that it may be rotated. The only writer takes back a part that a full disk has cut off. */
async function append(file: string, bytes: Buffer, isAlone: boolean): Promise<void> {
  let handle, before
  try {
    handle = await open(file, 'a')
    before = await handle.stat()
    // appendFile would write in pieces, and another task could write between them.
    for (let at = 0; at < bytes.length;) at += (await handle.write(bytes, at)).bytesWritten
    if (!before.isFile()) return
    await handle.datasync()
    // The offsets that follow survive a power cut, so the name of a new file must too.
    if (before.size === 0) await syncFolder(path.dirname(await realpath(file)))
  } catch (cause) {
    if (isAlone && before?.isFile()) await handle?.truncate(before.size).catch(() => {})
    throw new Error(`${file} cannot be written: ${(cause as Error).message}. The records stay in Kafka.`, {
      cause,
    })
  } finally {
    await handle?.close()
  }
}
