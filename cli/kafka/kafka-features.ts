/** kafka-features: the levels of a cluster's features. Our brokers refuse every change, because each release fixes them. */
import { brokerWithId } from '../../client/admin/brokers.ts'
import { describeFeatures, updateFeatures } from '../../client/admin/features.ts'
import { commandOf } from '../actions.ts'
import { CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { connectToBrokersOrControllers, CONTROLLER_OPTION } from '../controllers.ts'
import { callFailureOf, messageOf, ToolError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import { inHashOrder, stringHash } from '../text/hash-order.ts'
import { defineTool, type Terminal } from '../tool.ts'
import {
  levelsOf,
  METADATA,
  printDependencies,
  printVersionMapping,
  releaseOf,
} from './kafka-storage/features.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  ...CONTROLLER_OPTION,
  'node-id': { value: 'ID', help: 'With describe: ask this broker.' },
  feature: {
    value: 'NAME=LEVEL',
    help: 'A feature and its level; for disable only its name. May be repeated.',
  },
  'release-version': {
    value: 'RELEASE',
    help: 'All features at the levels of this release of Kafka, such as 4.1.',
  },
  metadata: { value: 'RELEASE', help: 'Only metadata.version at the level of this release.' },
  unsafe: { help: 'Downgrade even if metadata gets lost.' },
  'dry-run': { help: 'Only ask whether the change is possible.' },
  ...OUTPUT_OPTION,
} as const satisfies OptionTable

type Options = Given<keyof typeof OPTIONS>
type Change = 'upgrade' | 'downgrade' | 'disable'

export const tool = defineTool({
  summary: 'Shows and changes the levels of the features of a cluster.',
  examples: { '--bootstrap-server localhost:9092 describe': 'List the features' },
  commands: {
    describe: 'List the features with their levels.',
    upgrade: 'Raise levels. In a brokerkit cluster, only a new release changes them.',
    downgrade: 'Lower levels.',
    disable: 'Turn features off.',
    'version-mapping': 'List the levels of a release of Kafka. It needs no cluster.',
    'feature-dependencies': 'Show what a level needs. It needs no cluster.',
  },
  shortenedNames: true,
  options: OPTIONS,
  async run(given, terminal) {
    const command = commandOf(given, {
      describe: ['node-id'],
      upgrade: ['feature', 'release-version', 'metadata', 'dry-run'],
      downgrade: ['feature', 'release-version', 'metadata', 'dry-run', 'unsafe'],
      disable: ['feature', 'dry-run', 'unsafe'],
      'version-mapping': ['release-version'],
      'feature-dependencies': ['feature'],
    })
    if (command === 'describe') await describe(given, terminal)
    else if (command === 'version-mapping') printVersionMapping(given, terminal)
    else if (command === 'feature-dependencies') printDependencies(given, terminal)
    else await change(command, given, terminal)
  },
  report: (error, terminal) => terminal.err(callFailureOf(error)),
})

async function describe(given: Options, terminal: Terminal): Promise<void> {
  const nodeId = given.integer('node-id')
  if (nodeId !== undefined && nodeId < 0)
    throw new ToolError(`Invalid node id ${nodeId}: must be non-negative.`)
  const cluster = await connectToBrokersOrControllers(given, terminal)
  const at = nodeId === undefined ? undefined : await brokerWithId(cluster, nodeId)
  const { epoch, features } = await describeFeatures(cluster, { at })
  if (wantsJson(given)) return terminal.json({ epoch, features })
  for (const { name, minLevel, maxLevel, level } of features) {
    const cell = (one: number): string =>
      (name === METADATA ? (releaseOf(one) ?? `UNKNOWN ${one}`) : `${one}`).padEnd(15)
    terminal.out(
      `Feature: ${name.padEnd(40)}  SupportedMinVersion: ${cell(minLevel)}  SupportedMaxVersion: ${cell(maxLevel)}  ` +
        `FinalizedVersionLevel: ${cell(level)}  Epoch: ${epoch ?? '-'}`,
    )
  }
}

async function change(command: Change, given: Options, terminal: Terminal): Promise<void> {
  const levels = wantedLevels(command, given, terminal)
  if (levels.size === 0) throw new ToolError(`You must specify at least one feature to ${command}`)
  const validateOnly = given.has('dry-run')
  const downgrade = given.has('unsafe') ? 'unsafe downgrade' : 'safe downgrade'
  const cluster = await connectToBrokersOrControllers(given, terminal)
  // A broker names only the first feature that it refuses, so the order is that of Kafka's tool.
  const ordered = new Map(inHashOrder([...levels], ([name]) => stringHash(name)))
  const errors = await updateFeatures(cluster, ordered, command === 'upgrade' ? command : downgrade, {
    validateOnly,
  })
  for (const name of [...levels.keys()].sort()) {
    const [error, target] = [errors.get(name), command === 'disable' ? '' : ` to ${levels.get(name)}`]
    if (error === undefined) terminal.out(`${name} ${validateOnly ? 'can be' : 'was'} ${command}d${target}.`)
    else
      terminal.out(`${validateOnly ? 'Can' : 'Could'} not ${command} ${name}${target}. ${messageOf(error)}`)
  }
  if (errors.size > 0) throw new ToolError(`${errors.size} out of ${levels.size} operation(s) failed.`)
}

function wantedLevels(command: Change, given: Options, terminal: Terminal): Map<string, number> {
  const [release, metadata] = [given.text('release-version'), given.text('metadata')]
  if (release !== undefined) {
    if (metadata !== undefined || given.has('feature'))
      throw new ToolError('Can not specify `release-version` with other feature flags.')
    return new Map([...levelsOf(release)].filter(([, level]) => level > 0 || command !== 'upgrade'))
  }
  const levels = new Map<string, number>()
  if (metadata !== undefined) {
    terminal.out(' `metadata` flag is deprecated and may be removed in a future release.')
    levels.set(METADATA, levelsOf(metadata).get(METADATA)!)
  }
  for (const text of given.all('feature')) {
    const [name, level] = command === 'disable' ? [text, 0] : nameAndLevelOf(text)
    if (levels.has(name)) throw new ToolError(`Feature ${name} was specified more than once.`)
    levels.set(name, level)
  }
  return levels
}

function nameAndLevelOf(text: string): [string, number] {
  const [, name, level = ''] = /^\s*(.*?)\s*=\s*(.*?)\s*$/s.exec(text) ?? []
  const refusal = (why: string): ToolError =>
    new ToolError(`Can't parse feature=level string ${text}: ${why}.`)
  if (name === undefined) throw refusal('equals sign not found')
  if (!/^[+-]?\d+$/.test(level) || Math.abs(Number(level)) > 0x7fff)
    throw refusal(`unable to parse ${level} as a short`)
  return [name, Number(level)]
}
