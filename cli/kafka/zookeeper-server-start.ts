/** zookeeper-server-start: a process that only waits, because people's scripts and systemd units start ZooKeeper first. */
import path from 'node:path'

import { ServerList } from '../servers/server-list.ts'
import { DAEMON_OPTION, settingsFileOf, standIn, startDaemon } from '../servers/starting.ts'
import { defineTool } from '../tool.ts'

export const tool = defineTool({
  summary:
    'For scripts that start ZooKeeper. Brokers need none, so this process opens no port and only waits until it is stopped.',
  examples: { 'config/zookeeper.properties': 'Wait until zookeeper-server-stop or Ctrl+C' },
  options: DAEMON_OPTION,
  async run(given, terminal) {
    const file = path.resolve(settingsFileOf(given, 'config/zookeeper.properties'))
    if (given.has('daemon')) return startDaemon('zookeeper-server-start', 'zookeeper.out', terminal)
    new ServerList(terminal.streams.env).addSelf({ kind: 'zookeeper', file })
    return standIn('No ZooKeeper is needed: start the broker with kafka-server-start.', terminal)
  },
})
