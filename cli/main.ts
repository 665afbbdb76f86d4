/**
 * Runs one of Kafka's tools as a process: `node cli/main.ts kafka-topics --list …`. Like all sources of the tools, it has no `await` at
 * the top level, because a tarball has the tools as one CommonJS file.
 */
import { runTool } from './run.ts'

const EXIT_CODES = { SIGINT: 130, SIGTERM: 143 } as const
const WORD_COUNT_DEMO = 'org.apache.kafka.streams.examples.wordcount.WordCountDemo'

let stop: AbortController | undefined

/** The first signal lets the tool finish. A second one ends the process at once. */
function stopSignal(): AbortSignal {
  if (stop !== undefined) return stop.signal
  stop = new AbortController()
  for (const [signal, code] of Object.entries(EXIT_CODES))
    process.on(signal, () => {
      if (stop!.signal.aborted) process.exit(code)
      process.exitCode = code
      stop!.abort()
    })
  return stop.signal
}

async function runWordCount(args: readonly string[]): Promise<void> {
  try {
    await (await import('../streams/examples/word-count.ts')).main(args)
  } catch (error) {
    if (process.env['BROKERKIT_STACK'] !== undefined) throw error
    process.stderr.write(`${(error as Error).message}\n`)
    process.exitCode = 1
  }
}

async function main(words: readonly string[]): Promise<void> {
  const runsClass = words[0]?.startsWith('kafka-run-class')
  if (runsClass && words[1] === WORD_COUNT_DEMO) return runWordCount(words.slice(2))
  const byClass = runsClass ? (await import('./names.ts')).toolOfClass(words.slice(1)) : undefined
  const [typed = '', ...args] = byClass ?? words
  const name = typed.replace(/\.(sh|bat)$/, '')

  // `| head -1` closes the pipe, which is no failure.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') {
      process.stderr.write(`${name} cannot write its output: ${error.message}\n`)
      process.exitCode = 1
    }
    if (stop === undefined) process.exit()
    stop.abort()
  })

  // An import of node:fs would load its promises and streams too.
  if (!process.getBuiltinModule('node:fs').existsSync(`${import.meta.dirname}/kafka/${name}.ts`)) {
    process.stderr.write(`${(await import('./names.ts')).whyAbsent(name)}\n`)
    process.exit(1)
  }

  let code: number | undefined
  // Node has nothing left to do then, and all output is written. `exit` spares it the freeing of its memory.
  process.once('beforeExit', () => {
    if (code === undefined) process.stderr.write(`${name} ended before its work was done.\n`)
    process.exit(process.exitCode ?? code ?? 1)
  })
  code = await runTool(name, args, {
    get stdin() {
      return process.stdin
    },
    stdout: process.stdout,
    get stderr() {
      return process.stderr
    },
    env: process.env,
    stopSignal,
  })
  process.exitCode ??= code
}

void main(process.argv.slice(2))
