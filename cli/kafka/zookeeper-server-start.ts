/** zookeeper-server-start: a process that only waits, because people's scripts and systemd units start ZooKeeper first. */
import path from 'node:path'

import { messageOf } from '../failures.ts'
import { readProperties } from '../files.ts'
import { ServerList } from '../servers/server-list.ts'
import { DAEMON_OPTION, settingsFileOf, standIn, startDaemon } from '../servers/starting.ts'
import { openClientPort } from '../servers/zookeeper-port.ts'
import { defineTool, type Terminal } from '../tool.ts'

export const tool = defineTool({
  summary:
    'For scripts that start ZooKeeper. Brokers need none, so this process only answers health checks at clientPort until it is stopped.',
  examples: { 'config/zookeeper.properties': 'Wait until zookeeper-server-stop or Ctrl+C' },
  options: DAEMON_OPTION,
  async run(given, terminal) {
    const file = path.resolve(settingsFileOf(given, 'config/zookeeper.properties'))
    if (given.has('daemon')) return startDaemon('zookeeper-server-start', 'zookeeper.out', terminal)
    new ServerList(terminal.streams.env).addSelf({ kind: 'zookeeper', file })
    const address = await tryPort(file, terminal)
    return standIn(
      'No ZooKeeper is needed: start the broker with kafka-server-start.',
      terminal,
      address && `For health checks, binding to port ${address}`,
    )
  },
})

/** Brokers run without the port, so a failure is only a warning. */
async function tryPort(file: string, terminal: Terminal): Promise<string | undefined> {
  try {
    return await openClientPort(await readProperties(file), terminal)
  } catch (error) {
    const reason = messageOf(error) === file ? 'the file does not exist' : messageOf(error)
    terminal.log('WARN', `The clientPort of ${file} is not opened: ${reason}. Brokers do not need it.`)
    return undefined
  }
}
