/** kafka-storage: makes cluster ids, and formats and describes the log directories of a node. */
import { newUuid } from '../../broker/metadata/new-uuid.ts'
import { OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { exceptionOf, UsageError } from '../failures.ts'
import { readProperties } from '../files.ts'
import type { Given } from '../options.ts'
import type { NodeSettings } from '../servers/node-settings.ts'
import { defineTool, type Terminal } from '../tool.ts'
import { printDependencies, printVersionMapping } from './kafka-storage/features.ts'
import { Refusal } from './kafka-storage/refusal.ts'

const COMMANDS = {
  info: 'Describe the log directories of a node, and find problems in them.',
  format:
    'Choose the id and the first users of a new cluster. Without this step, a broker starts with a random id.',
  'version-mapping': 'Print the feature levels of a release of Apache Kafka.',
  'feature-dependencies': 'Print what a feature level needs in Apache Kafka.',
  'random-uuid': 'Print a new id for a cluster.',
}
const NO_EFFECT = 'It is checked, and has no effect on the broker.'

export const tool = defineTool({
  summary: 'Formats and describes the log directories of a node.',
  examples: {
    'random-uuid': 'Make an id for a cluster',
    'format -t 4L6g3nShT-eMCtK--X86sw -c config/server.properties':
      'Let the broker begin a cluster with this id',
    'info -c config/server.properties': 'Show to which cluster the directories belong',
  },
  commands: COMMANDS,
  shortenedNames: true,
  options: {
    config: { value: 'FILE', aliases: ['c'], help: "The node's server.properties." },
    'cluster-id': {
      value: 'ID',
      aliases: ['t'],
      help: 'The id of the cluster. All its nodes need the same one.',
    },
    'add-scram': {
      value: 'USER',
      aliases: ['S'],
      help: "A first user, as 'SCRAM-SHA-512=[name=alice,password=secret]'. The brackets may also have iterations, salt, and saltedpassword instead of password. Give all brokers the same users. Can be repeated.",
    },
    'ignore-formatted': {
      aliases: ['g'],
      help: 'Skip directories that are formatted already, instead of failing.',
    },
    'release-version': {
      value: 'RELEASE',
      aliases: ['r'],
      help: `A release of Apache Kafka, such as 3.9. ${NO_EFFECT}`,
    },
    feature: {
      value: 'NAME=LEVEL',
      aliases: ['f'],
      help: `The level of a feature. ${NO_EFFECT} Can be repeated.`,
    },
    standalone: { aliases: ['s'], help: `This node is the only controller. ${NO_EFFECT}` },
    'no-initial-controllers': { aliases: ['N'], help: `This node joins other controllers. ${NO_EFFECT}` },
    'initial-controllers': {
      value: 'ID@HOST:PORT:DIRECTORY,…',
      aliases: ['I'],
      help: `The first controllers. ${NO_EFFECT}`,
    },
    ...OUTPUT_OPTION,
  },
  async run(given, terminal) {
    const [command = '', extra] = given.words
    if (extra !== undefined) throw new UsageError(`unrecognized arguments: '${extra}'`)
    switch (command) {
      case 'random-uuid':
        return wantsJson(given) ? terminal.json({ uuid: newUuid() }) : terminal.out(newUuid())
      case 'info':
        return (await import('./kafka-storage/info.ts')).info(await nodeOf(given, terminal), given, terminal)
      case 'format':
        return (await import('./kafka-storage/format.ts')).format(
          await nodeOf(given, terminal),
          given,
          terminal,
        )
      case 'version-mapping':
        return printVersionMapping(given, terminal)
      case 'feature-dependencies':
        return printDependencies(given, terminal)
      default:
        throw new UsageError(`Name a command: ${Object.keys(COMMANDS).join(', ')}.`)
    }
  },
  report(error, terminal) {
    terminal.err(
      error instanceof Refusal ? error.message : `Exception in thread "main" ${exceptionOf(error)}`,
    )
  },
})

async function nodeOf(given: Given, terminal: Terminal): Promise<NodeSettings> {
  const file = given.text('config')
  if (file === undefined) throw new UsageError('argument --config/-c is required')
  const { nodeSettingsOf } = await import('../servers/node-settings.ts')
  return nodeSettingsOf(file, await readProperties(file), terminal.streams.env)
}
