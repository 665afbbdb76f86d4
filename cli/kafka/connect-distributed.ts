/** connect-distributed: a worker of Connect that shares its connectors with the other workers of its group. */
import { DAEMON_OPTION, settingsFileOf, startDaemon } from '../servers/starting.ts'
import { defineTool } from '../tool.ts'

export const tool = defineTool({
  summary:
    'Runs a worker of a group until SIGTERM or Ctrl+C. It gets its connectors by the REST API, and keeps them in Kafka.',
  examples: {
    'config/connect-distributed.properties': 'Run a worker in this terminal',
    '-daemon config/connect-distributed.properties': 'Run it in the background',
  },
  options: DAEMON_OPTION,
  async run(given, terminal) {
    const file = settingsFileOf(given, 'config/connect-distributed.properties')
    if (given.has('daemon')) return startDaemon('connect-distributed', 'connectDistributed.out', terminal)
    return (await import('../servers/connect-worker.ts')).runWorker('distributed', [file], terminal)
  },
})
