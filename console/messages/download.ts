/** Makes a file of an export's text. */
import type { Export } from '../api/messages.ts'
import { type DownloadedFile, Refusal } from '../http/handler.ts'

const FORMATS = {
  csv: {
    type: 'text/csv; charset=utf-8',
    lineOf: (error: string) => `"${error.replaceAll('"', '""')}"\r\n`,
  },
  jsonl: { type: 'application/x-ndjson', lineOf: (error: string) => `${JSON.stringify({ error })}\n` },
}

/** Waits for the first piece, so that an export that cannot begin is refused and leaves no file. */
export async function downloadOf(
  { topic, format }: Export,
  pieces: AsyncGenerator<string, void>,
  nowMs: number,
): Promise<DownloadedFile> {
  const { type, lineOf } = FORMATS[format]
  let piece = await pieces.next()
  async function* content(): AsyncGenerator<string> {
    let isInLine = false
    try {
      for (; piece.done !== true; piece = await pieces.next()) {
        if (piece.value === '') continue
        isInLine = !piece.value.endsWith('\n')
        yield piece.value
      }
    } catch (error) {
      // The error breaks the download off. The line is for programs that keep what they have got.
      const reason = error instanceof Refusal ? error.message : "The console's log has the reason."
      yield `${isInLine ? '\n' : ''}${lineOf(`This export is incomplete. ${reason}`)}`
      throw error
    } finally {
      await pieces.return()
    }
  }
  const time = new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  return { name: `${topic}-${time}.${format}`, type, content: content() }
}
