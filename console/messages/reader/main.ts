/** The process that decodes records for a console (../reader-process.ts). Its argument is the bound on its memory, in bytes. */
import { speedUpImports } from '../../../common/runtime/fast-imports.ts'
import { type Order, OUT_OF_MEMORY } from '../jobs.ts'

const CHECK_MEMORY_MS = 50

const memoryBytes = Number(process.argv[2])
const isTooLarge = (): boolean => process.memoryUsage.rss() > memoryBytes

process.on('disconnect', () => process.exit())
// Ctrl-C in a terminal reaches this process too. The console ends it then.
process.on('SIGINT', () => {})
setInterval(() => {
  if (!isTooLarge()) return
  // The second collection waits until the first has freed its Buffers.
  gc?.()
  gc?.()
  if (isTooLarge()) process.exit(OUT_OF_MEMORY)
}, CHECK_MEMORY_MS).unref()

speedUpImports()
const serving = import('./serve.ts')
process.on('message', (order: Order) => {
  void serving.then(async ({ serve }) => {
    const answer = await serve(order)
    if (answer !== undefined) process.send!(answer)
  })
})
