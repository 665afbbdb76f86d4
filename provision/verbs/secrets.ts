/** `secrets` shares the cluster's keys in one encrypted file. */
import path from 'node:path'
import process from 'node:process'

import { Argument, type Command } from 'commander'

import { EXIT_CODES, type Outcome } from '../operator/outcome.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import { formatTable } from '../operator/table.ts'
import { CLUSTER_FILE, namesBucket, resolveClusterFolder, type TargetOptions } from './target.ts'
import type { Verb } from './verb.ts'

/** How each action is typed, and what it does. */
const ACTIONS = {
  list: ['list', 'show the people and the secrets; needs no key'],
  'new-key': ['new-key [--out FILE]', 'make your age key, and print its public key'],
  add: ['add NAME [PUBLIC-KEY]', 'add a person or job (default: you); the first add creates the file'],
  remove: ['remove NAME', 'remove a person or job, and list what to rotate'],
  sync: ['sync', 'merge the file and .brokerkit now; also resolves a conflict from git'],
} as const

const APPLY_IS_DUE =
  'The backup in the bucket is encrypted for these people only after: npm run provision -- apply'

type Action = keyof typeof ACTIONS

/** The verb needs no hosts. So it also works before a stack has made them. */
export const secrets: Verb = {
  name: 'secrets',
  isForHostsOnly: true,
  register(program, run) {
    program
      .command('secrets')
      .summary("share the cluster's keys in one encrypted file that you can commit")
      .description(
        `Keeps the CAs, master keys, recovery keys and host keys in CLUSTER.secrets.age beside ${CLUSTER_FILE}. ` +
          'Each person or job opens that file with their own age key. Other commands use and update it by themselves.\n\n' +
          'Your key comes from BROKERKIT_AGE_KEY, from the file in BROKERKIT_AGE_KEY_FILE, or from ~/.config/brokerkit/age.key.',
      )
      .addArgument(new Argument('[action]', 'see below').choices(Object.keys(ACTIONS)).default('list'))
      .argument('[name]', 'name of the person or job, such as ann or ci')
      .argument('[public-key]', 'their public key, which begins with age1')
      .option('--out <file>', 'new-key: where to write the key')
      .addHelpText(
        'after',
        `\nActions:\n${formatTable(Object.values(ACTIONS).map(([typed, does]) => [`  ${typed}`, does]))}`,
      )
      .action(
        (action: Action, name: string | undefined, key: string | undefined, _options, command: Command) =>
          run(command, () => perform(action, name, key, command.optsWithGlobals())),
      )
  },
}

async function perform(
  action: Action,
  name: string | undefined,
  publicKey: string | undefined,
  options: TargetOptions & { readonly out?: string },
): Promise<Outcome> {
  const isRight =
    (name !== undefined) === (action === 'add' || action === 'remove') &&
    (publicKey === undefined || action === 'add') &&
    (options.out === undefined || action === 'new-key')
  if (!isRight)
    throw new UsageError(`nothing was done. Type: npm run provision -- secrets ${ACTIONS[action][0]}`)
  if (action === 'new-key') return newKey(options.out)
  const folder = await resolveClusterFolder(options, process.cwd())
  if (folder === undefined) {
    throw new ProvisionError(
      `secrets ${action} works only for hosts. Run it in the folder of their ${CLUSTER_FILE}, or pass --cluster FILE`,
    )
  }
  if (action === 'list') return list(folder)
  const due = (await namesBucket(options, process.cwd())) ? [APPLY_IS_DUE] : []
  if (action === 'add') return add(folder, name!, publicKey, due)
  const { hasSecretsFile, secretsFileOf } = await import('../secrets/secrets-file.ts')
  if (!hasSecretsFile(folder)) {
    throw new ProvisionError(
      `${secretsFileOf(folder)} does not exist. To create it: npm run provision -- secrets add YOUR-NAME`,
    )
  }
  return action === 'remove' ? remove(folder, name!, due) : sync(folder)
}

async function newKey(out: string | undefined): Promise<Outcome> {
  const { makeOwnKey, ownKeyFile } = await import('../secrets/own-key.ts')
  const keyFile = out === undefined ? ownKeyFile() : path.resolve(out)
  const publicKey = await makeOwnKey(keyFile)
  return done({ keyFile, publicKey }, [
    keepKey(keyFile),
    `Its public key is ${publicKey}`,
    `To let it in, somebody who can open the secrets file runs: npm run provision -- secrets add NAME ${publicKey}`,
  ])
}

async function add(
  folder: string,
  name: string,
  publicKey: string | undefined,
  due: readonly string[],
): Promise<Outcome> {
  const { addPerson } = await import('../secrets/people.ts')
  const added = await addPerson(folder, name, publicKey)
  return done(added, [
    ...(added.keyFile === undefined ? [] : [keepKey(added.keyFile)]),
    `${name} can open ${path.basename(added.file)}. The public key is ${added.person.publicKey}`,
    ...added.notes,
    ...due,
  ])
}

async function remove(folder: string, name: string, due: readonly string[]): Promise<Outcome> {
  const { removePerson } = await import('../secrets/people.ts')
  const removed = await removePerson(folder, name)
  const rows = removed.rotate.map(({ secret, how }) => [`  ${secret}`, how])
  return done(removed, [
    `${name} cannot open the new ${path.basename(removed.file)}.`,
    ...removed.notes,
    ...due,
    '',
    ...(rows.length === 0
      ? ['The file has no secrets, so there is nothing to rotate.']
      : [
          `${name} can still open the old file in git's history, and may have kept its secrets. Push first, then rotate them:`,
          formatTable(rows),
        ]),
    `Also take away the SSH access of ${name}, because the hosts have keys, too. For each password that ${name} knows: ` +
      'npm run provision -- reset-password USER',
  ])
}

async function sync(folder: string): Promise<Outcome> {
  const { syncSecrets } = await import('../secrets/sync.ts')
  const synced = await syncSecrets(folder)
  const { opened, notes, file } = synced
  return done(synced, [
    ...opened.map((name) => `wrote ${path.join(folder, name)}`),
    ...notes,
    ...(opened.length + notes.length === 0
      ? [`${path.basename(file)} and ${folder} have the same secrets.`]
      : []),
  ])
}

async function list(folder: string): Promise<Outcome> {
  const { copiesOf, inOnePlace } = await import('../secrets/copies.ts')
  const copies = await copiesOf(folder)
  const { file, state, people, secrets: kept } = copies
  const risks = inOnePlace(copies)
  const blocks = [
    state === 'missing'
      ? `${file} does not exist.`
      : `These keys open ${file}:\n${formatTable(people.map(({ name, publicKey }) => [`  ${name}`, publicKey]))}`,
    kept.length === 0
      ? 'There are no secrets here yet.'
      : formatTable([
          ['secret', 'in the file', 'on this machine'],
          ...kept.map(({ name, inFile, inFolder }) => [name, inFile, inFolder]),
        ]),
    ...risks.map(({ problem, command }) => `Risk: ${problem}. To do: ${command}`),
  ]
  return done({ ...copies, risks }, [blocks.join('\n\n')])
}

function keepKey(file: string): string {
  return `Wrote the private key to ${file}. Keep a copy in a password manager, and never commit it.`
}

function done(json: object, lines: readonly string[]): Outcome {
  return { exitCode: EXIT_CODES.done, text: lines.join('\n'), json: { ok: true, ...json } }
}
