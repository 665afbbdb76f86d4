/**
 * Runs `npm run provision`: reads the command line, chooses hosts or this machine, runs one command, and prints its
 * outcome as text or JSON. The exit codes are in operator/outcome.ts.
 */
import { existsSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { Command, CommanderError, Help, InvalidArgumentError, Option } from 'commander'

import { ownVersion } from '../common/runtime/version.ts'
import { DEFAULT_FOLDER, DEFAULT_PORT } from './local/local-cluster.ts'
import { takenByNpm, unknownWords } from './lost-words.ts'
import { asPrinted, printFor } from './operator/as-printed.ts'
import { EXIT_CODES, isInterruption } from './operator/outcome.ts'
import type { Outcome } from './operator/outcome.ts'
import { printable } from './operator/printable.ts'
import { createProgress, silentProgress, type Terminal } from './operator/progress.ts'
import { formatTable } from './operator/table.ts'
import { bucketOptionsOf, CLUSTER_FILE, folderOf, resolveTarget } from './verbs/target.ts'
import { NodeFailure, UsageError } from './operator/provision-error.ts'
import type { TargetOptions } from './verbs/target.ts'
import { apply } from './verbs/apply.ts'
import { VERBS, WITHOUT_SECRETS } from './verbs/registry.ts'
import type { Place, Run } from './verbs/verb.ts'
import type { Explanation } from './watch/failure.ts'
import { allVerbsText, shortHelp } from './help.ts'

const MAX_FIRST_PORT = 65_533

/** Only some verbs have `without`, `clusterName` and `acceptUnreachable`. */
interface Options extends TargetOptions {
  readonly without?: readonly number[]
  readonly clusterName?: string
  readonly acceptUnreachable?: true
  readonly json?: true
  readonly verbose?: true
}

const EXAMPLES = [
  ['  npm run provision', 'create the cluster, or change what differs'],
  ['  npm run provision -- restart --help', 'show the help of one command'],
  ['  npm run provision -- --port 19092', 'on this machine, use ports 19092 to 19094'],
  ['  npm run provision -- --listen docker', 'on this machine, let containers connect as well'],
  ['  npm run provision -- --inventory hosts.json', 'use the hosts in this file'],
  ['  npm run provision -- status --json', 'print JSON, for scripts'],
  ['  npm run broker -- server.properties', 'run one broker by hand'],
] as const

const EXIT_CODE_MEANINGS = [
  ['  0', 'done (plan: nothing to change; status: all is well)'],
  ['  1', 'failed'],
  ['  2', 'plan: there are changes to make'],
  ['  3', 'status, doctor, self-test, alert-test: something is wrong'],
  ['', 'apply, start: a local partition has no leader'],
  ['', 'backup, restore: something is missing; access: no'],
  ['', 'mirror check, status, verify: there is a problem'],
  ['  64', 'wrong command line'],
  ['  130', 'interrupted'],
] as const

const program = new Command('npm run provision --')
  .description(
    'Creates a Kafka-compatible cluster and keeps it as described. Changes only what differs, so you can run it ' +
      'again at any time.\n\n' +
      `With a ${CLUSTER_FILE} in this folder, or with --cluster or --inventory, it works over SSH on the hosts that the file names. ` +
      `Otherwise it runs three brokers on this machine, with their data in ${DEFAULT_FOLDER}.`,
  )
  .option('--json', 'print the outcome as one JSON object, without progress')
  .option('--verbose', 'print all of this help, or all changes and settings of a new cluster')
  .version(
    versionText(),
    '--version',
    'show the version of this brokerkit; status shows the version of the cluster',
  )
  .helpOption('--help', 'show this help')
  .helpCommand(false)
  .optionsGroup('Options for hosts:')
  .option('--cluster <file>', `description of the cluster (default: ${CLUSTER_FILE})`)
  .option('--inventory <file>', 'JSON list of the hosts, or the outputs of the AWS stack')
  .addOption(
    new Option('--environment <name>', `environment to use, if ${CLUSTER_FILE} has several`).env(
      'BROKERKIT_ENVIRONMENT',
    ),
  )
  .optionsGroup('Options for a local cluster:')
  .option('--local', `use a local cluster even if there is a ${CLUSTER_FILE}`)
  .option('--folder <path>', `folder for data, settings and output (default: ${DEFAULT_FOLDER})`)
  .option('--port <port>', `port of the first broker (default: ${DEFAULT_PORT})`, parsePort)
  .option(
    '--listen <address>',
    'let in containers (pass docker) or other machines (pass an address of this machine); stays until you pass localhost',
  )
  .option('--secure', 'require TLS, authentication and ACLs, as hosts do; stays until you pass --no-secure')
  .option('--no-secure', 'let in every client, in plaintext')
  .option(
    '--bucket <url>',
    'keep a backup in s3://BUCKET or https://HOST/BUCKET; stays until you pass --no-bucket',
  )
  .option('--bucket-login <file>', 'access key, as in ~/.aws/credentials (default: the variables AWS_*)')
  .option('--bucket-region <name>', 'region of the bucket (default: us-east-1)')
  .option('--bucket-authority <file>', "PEM file with the issuer of the store's certificate")
  .option('--bucket-interval <time>', 'how long a record may wait for its upload (default: 4m)')
  .option('--no-bucket', 'end the backup; the bucket keeps what it has')
  // List verbs by name only. The help of a verb shows its options and arguments.
  .configureHelp({ subcommandTerm: (verb) => verb.name() })
  .configureOutput({
    writeOut: (text) => process.stdout.write(asPrinted(text)),
    writeErr: (text) => process.stderr.write(asPrinted(text)),
  })
  .exitOverride()
  // Accept excess words, here and for every verb: `run` reports them with a better message.
  .allowExcessArguments()
  .action((_options, command: Command) =>
    run(command, async (findPlace) => apply.perform(await findPlace(), {})),
  )

for (const { register } of VERBS) register(program, run)
// Verbs copy the help's settings when they are registered, so this changes only the first page.
program.configureHelp({
  visibleCommands: () => [],
  formatHelp(command, helper) {
    if (command.opts<Options>().verbose !== true) return shortHelp(command)
    const help = Help.prototype.formatHelp.call(helper, command, helper)
    return `${help.replace('Options:', () => `${allVerbsText(command)}\n\nOptions:`)}
Exit codes:
${formatTable(EXIT_CODE_MEANINGS)}

Examples:
${formatTable(EXAMPLES)}
`
  },
})

function versionText(): string {
  const version = ownVersion()
  return process.argv.includes('--json') ? JSON.stringify({ ok: true, version }) : `brokerkit ${version}`
}

const terminal: Terminal = {
  isTTY: process.stdout.isTTY,
  write: (text) => process.stdout.write(asPrinted(text)),
}

async function run(command: Command, action: Parameters<Run>[1]): Promise<void> {
  const unknown = unknownWords(command)
  if (unknown !== undefined) command.error(`error: ${unknown}`)
  const options: Options = command.optsWithGlobals()
  let sealSecrets: (() => Promise<void>) | undefined
  let place: Place | undefined
  const findPlace = async (): Promise<Place> => {
    place = await placeOf(options)
    if (place.kind === 'hosts' && !WITHOUT_SECRETS.has(command.name())) {
      const { useSecrets } = await import('./secrets/guard.ts')
      sealSecrets = await useSecrets(folderOf(place.target), tell)
    }
    return place
  }
  try {
    const outcome = await action(findPlace)
    const text = options.json === true ? jsonText(outcome) : asPrinted(outcome.text)
    if (text !== '') process.stdout.write(`${printable(text)}\n`)
    process.exitCode = outcome.exitCode
    if (outcome.hasNodeFailure) await explain(new NodeFailure(outcome.text), command, place)
  } catch (error) {
    if (error instanceof UsageError) command.error(`error: ${error.message}`)
    const message = describe(error)
    tell(`\n${message}`)
    process.exitCode = isInterruption(error) ? EXIT_CODES.interrupted : EXIT_CODES.failed
    const explanation = await explain(error, command, place)
    if (options.json === true) printFailure(message, explanation)
  } finally {
    await sealSecrets?.()
  }
}

/** Standard output may be JSON, or the settings of a client. */
function tell(line: string): void {
  process.stderr.write(`${asPrinted(printable(line))}\n`)
}

function jsonText({ json }: Pick<Outcome, 'json'>): string {
  if (json === null) return ''
  return JSON.stringify(json, (_key, value: unknown) =>
    typeof value === 'string' ? asPrinted(value) : value,
  )
}

async function placeOf(options: Options): Promise<Place> {
  const progress =
    options.json === true
      ? silentProgress
      : createProgress({ ...terminal, isVerbose: options.verbose === true })
  const target = await resolveTarget(options, process.cwd())
  if (target !== undefined) {
    const { json = false, without, clusterName, acceptUnreachable } = options
    const meant = {
      ...(options.verbose && { verbose: true }),
      ...(without && { without }),
      ...(clusterName !== undefined && { clusterName }),
      ...(acceptUnreachable && { acceptUnreachable }),
    }
    return { kind: 'hosts', target, progress, json, ...meant }
  }
  if (process.platform === 'win32')
    throw new Error('A local cluster needs Linux or macOS. On Windows, run this command in WSL.')
  const { folder = DEFAULT_FOLDER } = options
  const isUsual = path.resolve(folder) === path.resolve(DEFAULT_FOLDER)
  printFor({ folder: isUsual ? undefined : path.resolve(folder), needsLocal: existsSync(CLUSTER_FILE) })
  const bucket = bucketOptionsOf(options)
  return {
    kind: 'local',
    ...(options.verbose && { verbose: true }),
    ...(options.json && { json: true }),
    ...(bucket === undefined ? {} : { bucket }),
    folder,
    ...(options.port === undefined ? {} : { port: options.port }),
    ...(options.listen === undefined ? {} : { listen: options.listen }),
    ...(options.secure === undefined ? {} : { secure: options.secure }),
    progress,
  }
}

/** If the error has happened on a node, prints what `doctor` finds there. */
async function explain(
  error: unknown,
  command: Command,
  place: Place | undefined,
): Promise<Explanation | undefined> {
  if (place?.kind !== 'hosts' || isInterruption(error)) return undefined
  const { explainFailure, formatExplanation, nodesOfFailure } = await import('./watch/failure.ts')
  const nodes = nodesOfFailure(error)
  if (nodes === undefined) return undefined
  const { gatherFacts } = await import('./watch/gather.ts')
  try {
    const verb = command === program ? apply.name : command.name()
    const explanation = explainFailure(await gatherFacts(place.target), nodes, verb, process.argv)
    tell(`\n${formatExplanation(explanation)}`)
    return explanation
  } catch (failure) {
    tell(`\nThe cause could not be looked for: ${describe(failure)}`)
    return undefined
  }
}

function printFailure(error: string, explanation?: Explanation): void {
  process.stdout.write(`${jsonText({ json: { ok: false, error, ...explanation } })}\n`)
}

/**
 * Returns the message of an error that the operator can act on. An error of the program itself comes with its stack.
 */
function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const mistakes = [TypeError, RangeError, ReferenceError, SyntaxError]
  return mistakes.some((mistake) => error instanceof mistake) ? `unexpected: ${error.stack}` : error.message
}

function parsePort(text: string): number {
  const port = Number(text)
  if (Number.isInteger(port) && port > 0 && port <= MAX_FIRST_PORT) return port
  throw new InvalidArgumentError(`A port is a number from 1 to ${MAX_FIRST_PORT}.`)
}

// The reader of the output may end early (`| head`). The command still finishes its work.
process.stdout.on('error', () => {})

try {
  const taken = takenByNpm(program, process.argv.slice(2), process.env)
  if (taken !== undefined) program.error(`error: ${taken}`)
  await program.parseAsync()
} catch (error) {
  if (!(error instanceof CommanderError)) throw error
  // commander could not parse the command line, so look for --json in the words.
  if (error.exitCode !== 0 && process.argv.includes('--json')) printFailure(error.message)
  process.exitCode = error.exitCode === 0 ? EXIT_CODES.done : EXIT_CODES.usage
}
