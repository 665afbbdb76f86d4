/** kafka-server-stop: stops the brokers that this user has started with kafka-server-start. */
import { listOf } from '../../broker/config/kafka-node.ts'
import { UsageError } from '../failures.ts'
import { type RunningServer, ServerList } from '../servers/server-list.ts'
import { stopServers } from '../servers/stopping.ts'
import { defineTool } from '../tool.ts'

export const tool = defineTool({
  summary:
    'Stops the brokers that this user has started with kafka-server-start, and waits until they have ended. SIGNAL=KILL ends them at once.',
  examples: { '': 'Stop all of them', '--node-id=1': 'Stop one' },
  options: {
    'node-id': { value: 'ID', help: 'Stop only the server with this node.id or broker.id.' },
    'process-role': {
      value: 'ROLES',
      choices: ['broker', 'controller', 'broker,controller'],
      help: 'Stop only the servers with these process.roles.',
    },
  },
  async run(given, terminal) {
    // A mistyped filter must not stop every broker.
    if (given.words.length > 0)
      throw new UsageError(
        `${given.words[0]} is not a recognized option`,
        'To stop one broker, type: --node-id=ID',
      )
    const [nodeId, roles] = [given.integer('node-id'), given.text('process-role')]
    if (nodeId !== undefined && roles !== undefined)
      terminal.out(
        'When both node-id and process-role are provided, the value for node-id will take precedence',
      )
    const isMeant = (server: RunningServer): boolean =>
      nodeId === undefined ? roles === undefined || hasRoles(server, roles) : server.nodeId === nodeId
    const all = new ServerList(terminal.streams.env).running().filter(({ kind }) => kind === 'kafka')
    if (all.some(isMeant)) return stopServers(all.filter(isMeant), terminal)
    terminal.out('No kafka server to stop')
    for (const server of all)
      terminal.err(`Node ${server.nodeId} (${rolesText(server)}) runs with ${server.file}.`)
    return 1
  },
})

function rolesText({ roles = [] }: RunningServer): string {
  return roles.toSorted().join() || 'broker'
}

function hasRoles(server: RunningServer, wanted: string): boolean {
  return rolesText(server) === listOf(wanted.toLowerCase()).toSorted().join()
}
