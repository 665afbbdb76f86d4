/**
 * Runs on a node, sent through stdin like quorum-view.ts. Prints, as one line of JSON, what the log directories say about the
 * cluster and the node that their records belong to. Argument: the server.properties file. Imports only Node's own modules.
 */
import { existsSync, readFileSync, readdirSync } from 'node:fs'

/** The line of JSON that is printed. */
export interface LogDirectories {
  /** node.id and quorum.connect of server.properties, as written. */
  readonly nodeId: string | undefined
  readonly quorumConnect: string | undefined
  readonly directories: readonly {
    readonly path: string
    /** The extra broker whose folder this is. Missing for the first broker's log directories. */
    readonly broker?: number
    /** The text of meta.properties. Missing if there is no such file. */
    readonly metaProperties?: string
    /** All entries of the directory. */
    readonly names?: readonly string[]
    /** The folder of each partition. */
    readonly partitions: readonly { readonly folder: string; readonly topicId?: string }[]
  }[]
}

const [propertiesFile] = process.argv.slice(2)
const properties = new Map(
  readFileSync(propertiesFile!, 'utf8')
    .split('\n')
    .filter((line) => /^\s*[^#!\s]/.test(line) && line.includes('='))
    .map((line) => [line.slice(0, line.indexOf('=')).trim(), line.slice(line.indexOf('=') + 1).trim()]),
)
const paths = (properties.get('log.dirs') ?? properties.get('log.dir') ?? '')
  .split(',')
  .map((path) => path.trim())
const found: LogDirectories = {
  nodeId: properties.get('node.id') ?? properties.get('broker.id'),
  quorumConnect: properties.get('quorum.connect'),
  directories: paths
    .filter((path) => path !== '')
    .flatMap((path) => [directory(path), ...extraFolders(path)]),
}
process.stdout.write(`${JSON.stringify(found)}\n`)

function directory(path: string): LogDirectories['directories'][number] {
  const metaProperties = textOf(`${path}/meta.properties`)
  return {
    path,
    ...(metaProperties === undefined ? {} : { metaProperties }),
    names: existsSync(path) ? readdirSync(path) : [],
    partitions: existsSync(path) ? partitions(path) : [],
  }
}

/** broker/config/node-brokers.ts has the rule for these names. */
function extraFolders(path: string): LogDirectories['directories'] {
  return (existsSync(path) ? readdirSync(path) : [])
    .filter((name) => /^broker\.[1-9]\d{3,9}$/.test(name) && existsSync(`${path}/${name}/.`))
    .map((name) => ({
      ...directory(`${path.replace(/\/+$/, '')}/${name}`),
      broker: Number(name.split('.')[1]),
    }))
}

/** Returns the folders named <topic>-<partition>. Folders that are about to be deleted have another ending. */
function partitions(path: string): LogDirectories['directories'][number]['partitions'] {
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && /-\d+$/.test(entry.name))
    .map(({ name }) => {
      const topicId = /^topic_id: (\S+)/m.exec(textOf(`${path}/${name}/partition.metadata`) ?? '')?.[1]
      return { folder: name, ...(topicId === undefined ? {} : { topicId }) }
    })
}

function textOf(file: string): string | undefined {
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined
}
