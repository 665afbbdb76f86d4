/** zookeeper-server-stop: ends the processes of zookeeper-server-start. */
import { ServerList } from '../servers/server-list.ts'
import { stopServers } from '../servers/stopping.ts'
import { defineTool } from '../tool.ts'

export const tool = defineTool({
  summary:
    'Stops the processes that this user has started with zookeeper-server-start. Brokers keep running.',
  examples: { '': 'Stop them' },
  options: {},
  async run(_given, terminal) {
    const servers = new ServerList(terminal.streams.env).running().filter(({ kind }) => kind === 'zookeeper')
    if (servers.length > 0) return stopServers(servers, terminal)
    terminal.out('No zookeeper server to stop')
    return 1
  },
})
