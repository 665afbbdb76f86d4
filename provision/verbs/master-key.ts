/** `master-key` makes and rotates the keys with which brokers encrypt topics. */
import { Argument, InvalidArgumentError, Option } from 'commander'

import { isKeyFile } from '../../broker/config/keys/broker-encryption.ts'
import type { KeptKey, KeyRequest } from '../certificates/master-keys.ts'
import { EXIT_CODES, type Outcome } from '../operator/outcome.ts'
import { clusterNameOption, verb } from './verb.ts'

export const masterKey = verb<KeyRequest>({
  name: 'master-key',
  summary: 'create, repair or rotate a master key for topics with encryption.key',
  description:
    'Gives the master key to every broker and to this machine, from any place that has it. Makes it if it does not exist ' +
    'and no record needs it. A topic uses it with the setting encryption.key=NAME. No broker restarts.',
  arguments: [new Argument('<name>', 'the name of the key, such as main').argParser(parseName)],
  options: [
    new Option('--rotate', 'add a new version, with which the brokers wrap all data keys again'),
    new Option('--retire', 'after a rotation, remove the earlier versions from the brokers').conflicts(
      'rotate',
    ),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, request, [name]) {
    const { changeKeyOfHosts } = await import('../apply/master-key-hosts.ts')
    return outcomeOf(await changeKeyOfHosts(target, options, name!, request), request)
  },
  async local({ folder, progress }, request, [name]) {
    const { changeKeyHere } = await import('../local/master-keys-local.ts')
    return outcomeOf(await changeKeyHere(folder, name!, request, progress), request)
  },
})

function parseName(text: string): string {
  if (isKeyFile(text)) return text
  throw new InvalidArgumentError(
    'A name has up to 100 letters, digits, _ and -. Keys in Vault or AWS KMS are made and rotated there.',
  )
}

function outcomeOf({ name, file, retiredFile, versions }: KeptKey, { rotate, retire }: KeyRequest): Outcome {
  const [latest] = versions.keys()
  const next = rotate
    ? `They wrap all data keys with it within a minute. Then: npm run provision -- master-key ${name} --retire`
    : retire
      ? `They have no other version. Any earlier ones are in ${retiredFile}, for logs that were set aside and for copies of disks.`
      : `To encrypt the new records of a topic, set encryption.key=${name} on it.`
  return {
    exitCode: EXIT_CODES.done,
    text: [
      `The brokers have version ${latest} of the master key ${name}.`,
      next,
      `Keep a copy of ${file}. Without the key, nobody can read the records.`,
    ].join('\n'),
    json: { ok: true, name, file, versions: [...versions.keys()] },
  }
}
