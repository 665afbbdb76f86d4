/** zookeeper-shell, read only. It asks the brokers, so it works with a cluster that has no ZooKeeper. */
import { createInterface } from 'node:readline'

import type { Cluster } from '../../client/cluster.ts'
import { clientProperties, connect, CONNECTION_OPTIONS } from '../connect.ts'
import { messageOf, ToolError, UsageError } from '../failures.ts'
import { defineTool, type Terminal } from '../tool.ts'
import { readTree, type Znode, znodeAt } from './zookeeper-shell/znodes.ts'

const COMMANDS = {
  ls: 'ls [-R] PATH prints the names below a path; with -R all paths below it.',
  get: 'get PATH prints the value of a path.',
  stat: 'stat PATH prints the length of the value and the number of children.',
}
const INSTEAD =
  'To change the cluster, use kafka-topics, kafka-configs, kafka-acls or kafka-reassign-partitions.'

export const tool = defineTool({
  summary:
    "Shows brokers, topics and settings as ZooKeeper's shell did. It asks the brokers on the same hosts at port 9092, or those in BROKERKIT_BOOTSTRAP_SERVERS. It changes nothing.",
  examples: {
    'localhost:2181 ls /brokers/ids': 'List the running brokers',
    'localhost:2181 get /controller': 'Show the controller',
    'localhost:2181': 'Type commands one after another',
  },
  commands: COMMANDS,
  options: {
    'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], own: true },
    'command-config': { ...CONNECTION_OPTIONS['command-config'], own: true },
    R: { help: 'For ls: print all paths below the path.' },
    s: { help: 'For ls and get: also print what stat prints.' },
    'zk-tls-config-file': { value: 'FILE', help: 'For old scripts. It has no effect; use --command-config.' },
  },
  async run(given, terminal) {
    const [zookeeper, ...command] = given.words
    if (zookeeper === undefined) throw new UsageError('Name the address first, such as localhost:2181.')
    const cluster = await connect(
      given,
      terminal,
      await clientProperties(given, terminal, { zookeeper }),
      true,
    )
    terminal.out(`Connecting to ${zookeeper}`)
    if (command.length === 0) return converse(cluster, terminal)
    const flags = (['R', 's'] as const).filter((flag) => given.has(flag)).map((flag) => `-${flag}`)
    const request = requestOf([...command, ...flags])
    const tree = await readTree(cluster)
    printEvent(terminal, 'SyncConnected')
    await answer(request, tree, terminal)
  },
  report: (error, terminal) => terminal.err(messageOf(error)),
})

/** A command that fails does not end the shell. */
async function converse(cluster: Cluster, terminal: Terminal): Promise<void> {
  terminal.out('Welcome to ZooKeeper!\nJLine support is disabled')
  await cluster.metadata([])
  printEvent(terminal, 'SyncConnected')
  for await (const line of createInterface({ input: terminal.streams.stdin })) {
    const words = line.split(/\s+/).filter((word) => word !== '')
    if (words[0] === 'quit' || words[0] === 'close') return printEvent(terminal, 'Closed')
    try {
      if (words[0] === 'help') terminal.out(Object.values(COMMANDS).join('\n'))
      else if (words.length > 0) await answer(requestOf(words), await readTree(cluster), terminal)
    } catch (error) {
      terminal.err(messageOf(error))
    }
  }
}

function printEvent(terminal: Terminal, state: string): void {
  terminal.out(`\nWATCHER::\n\nWatchedEvent state:${state} type:None path:null`)
}

interface Request {
  readonly command: keyof typeof COMMANDS
  readonly path: string
  readonly flags: readonly string[]
}

function requestOf([command = '', ...words]: readonly string[]): Request {
  if (!Object.hasOwn(COMMANDS, command))
    throw new ToolError(`This shell supports ls, get and stat, but not ${command}. ${INSTEAD}`)
  const path = words.find((word) => !word.startsWith('-')) ?? ''
  if (!path.startsWith('/')) throw new ToolError('Path must start with / character')
  return { command: command as Request['command'], path, flags: words.filter((word) => word.startsWith('-')) }
}

async function answer({ command, path, flags }: Request, tree: Znode, terminal: Terminal): Promise<void> {
  const znode = znodeAt(tree, path)
  if (znode === undefined)
    throw new ToolError(
      command === 'get'
        ? `org.apache.zookeeper.KeeperException$NoNodeException: KeeperErrorCode = NoNode for ${path}`
        : `Node does not exist: ${path}`,
    )
  const valueOf = async (): Promise<string | undefined> => JSON.stringify(await znode.data?.())
  if (command === 'get') terminal.out((await valueOf()) ?? 'null')
  if (command === 'ls')
    terminal.out(
      flags.includes('-R') ? [path, ...pathsBelow(path, znode)].join('\n') : `[${namesIn(znode).join(', ')}]`,
    )
  if (command === 'stat' || flags.includes('-s'))
    terminal.out(statOf(Buffer.byteLength((await valueOf()) ?? ''), namesIn(znode).length))
}

function namesIn({ children = {} }: Znode): string[] {
  return Object.keys(children).sort()
}

/** In ZooKeeper's order: first the children, then what is below each of them. */
function pathsBelow(path: string, znode: Znode): string[] {
  const children = namesIn(znode).map(
    (name) => [`${path.replace(/\/$/, '')}/${name}`, znode.children![name]!] as const,
  )
  return [...children.map(([childPath]) => childPath), ...children.flatMap((child) => pathsBelow(...child))]
}

/** Brokers do not tell the other values, so they are zero. */
function statOf(dataLength: number, numChildren: number): string {
  const never = 'Thu Jan 01 00:00:00 UTC 1970'
  const fields = {
    cZxid: '0x0',
    ctime: never,
    mZxid: '0x0',
    mtime: never,
    pZxid: '0x0',
    cversion: 0,
    dataVersion: 0,
    aclVersion: 0,
    ephemeralOwner: '0x0',
    dataLength,
    numChildren,
  }
  return Object.entries(fields)
    .map(([name, value]) => `${name} = ${value}`)
    .join('\n')
}
