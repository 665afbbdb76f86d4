/** connect-standalone: one worker of Connect, with its connectors from files and its offsets in a file. */
import { UsageError } from '../failures.ts'
import { DAEMON_OPTION, startDaemon } from '../servers/starting.ts'
import { defineTool } from '../tool.ts'

export const tool = defineTool({
  summary:
    "Runs connectors until SIGTERM or Ctrl+C. The first file has the worker's settings, and each other file has a connector.",
  examples: {
    'config/connect-standalone.properties config/connect-file-source.properties':
      'Write the lines of test.txt to a topic',
    '-daemon worker.properties orders.json': 'Run a connector from a JSON file, in the background',
  },
  options: DAEMON_OPTION,
  async run(given, terminal) {
    if (given.words.length === 0)
      throw new UsageError("Name the worker's file, such as config/connect-standalone.properties.")
    if (given.has('daemon')) return startDaemon('connect-standalone', 'connectStandalone.out', terminal)
    return (await import('../servers/connect-worker.ts')).runWorker('standalone', given.words, terminal)
  },
})
