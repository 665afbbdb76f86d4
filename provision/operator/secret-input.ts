/** Reads a secret from a pipe, or from a terminal that does not show it. A command line would show it to every user of the machine. */
import process from 'node:process'
import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { buffer } from 'node:stream/consumers'

import { decodeText } from '../../common/runtime/text-file.ts'
import { InterruptedError } from './outcome.ts'
import { UsageError } from './provision-error.ts'

const MOST_CHARS = 4_096

/** `what` is "the password of ann". With `twice`, a terminal asks again. Throws UsageError unless it gets one line. */
export async function readSecret(what: string, twice = false): Promise<string> {
  const { stdin } = process
  const secret = stdin.isTTY
    ? await ask(`Type ${what}: `)
    : decodeText(await buffer(stdin), 'the standard input').replace(/\r?\n$/, '')
  if (secret.trim() === '' || secret.length > MOST_CHARS || /\p{Cc}/u.test(secret))
    throw new UsageError(
      `${what} must be one line of at most ${MOST_CHARS} characters, typed or on standard input. Nothing was changed.`,
    )
  if (twice && stdin.isTTY && (await ask('Type it again: ')) !== secret)
    throw new UsageError('the two differ. Nothing was changed.')
  return secret
}

function ask(question: string): Promise<string> {
  const hidden = new Writable({ write: (_chunk, _encoding, done) => done() })
  const lines = createInterface({ input: process.stdin, output: hidden, terminal: true, historySize: 0 })
  process.stderr.write(question)
  return new Promise<string>((resolve, reject) => {
    lines.once('line', resolve)
    lines.once('close', () => reject(new InterruptedError('interrupted. Nothing was changed.')))
  }).finally(() => {
    lines.close()
    process.stderr.write('\n')
  })
}
