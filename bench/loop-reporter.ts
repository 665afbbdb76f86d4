/** Writes a line to stderr for each long turn of a broker's event loop. The broker loads this file with `--import`. */
import { performance } from 'node:perf_hooks'
import { watchTurns } from '../common/runtime/loop-turns.ts'

const TOLD_FROM_MS = 4

watchTurns(({ wallMs, cpuMs }) => {
  if (wallMs < TOLD_FROM_MS) return
  const turn = { endMs: performance.timeOrigin + performance.now(), wallMs, cpuMs }
  // The stream keeps the lines while the pipe is full. `writeSync` would throw, and end the broker.
  process.stderr.write(`turn ${JSON.stringify(turn)}\n`)
})
