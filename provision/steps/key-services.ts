/**
 * Lets brokers log in at the service that has the master keys of topics, and at the bucket. On AWS, a unit and its timer write the credentials
 * of the instance's role into a file. A file of the operator's is checked before the node's first broker starts.
 */
import path from 'node:path'
import process from 'node:process'

import { decodeWrappedKey } from '../../broker/encryption/wrapped-key.ts'
import { meaningOf } from '../../broker/metadata/keys.ts'
import type { ClusterView } from '../cluster/cluster-view.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { kmsKeyIn, kmsKeysOf, LOGIN_SETTING, ROLE_LOGIN_FILE, usesRole } from '../cluster-file/security.ts'
import { BROKER_UNIT, CONFIG_ACCESS, CONFIG_FOLDER, HOME, READABLE, USER } from '../commands/host-layout.ts'
import { lookForReadable, runOnce } from '../commands/key-services.ts'
import { removePath, removeUnit } from '../commands/removal.ts'
import { enableUnits, stopUnit, UNIT_FOLDER } from '../commands/units.ts'
import type { Look, Node } from '../hosts/node.ts'
import { programText } from '../hosts/program-text.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { Pending } from '../plan/difference.ts'
import { isThere, lookAtFile, lookAtFolder } from './files.ts'
import { hasLogs } from './services.ts'
import { lookAtTimer } from './timers.ts'
import { unitState } from './unit-states.ts'
import { bucketUsesRole } from '../cluster-file/bucket.ts'

export const AWS_LOGIN_SERVICE = 'aws-login.service'
export const AWS_LOGIN_TIMER = 'aws-login.timer'
export const AWS_LOGIN_FILES = [AWS_LOGIN_TIMER, AWS_LOGIN_SERVICE].map((unit) => `${UNIT_FOLDER}/${unit}`)
export const AWS_LOGIN_FOLDER = path.dirname(ROLE_LOGIN_FILE)

const PROGRAM = `${CONFIG_FOLDER}/aws-login.mjs`
const METADATA_SERVICE = 'http://169.254.169.254'
/** Settings that name a file which the operator puts on each host. */
const FILE_SETTINGS = [LOGIN_SETTING, 'encryption.vault.token.file', 'encryption.vault.truststore.location']

/** Tests name a stand-in for a whole command. */
function metadataService(): string {
  return process.env['BROKERKIT_METADATA_SERVICE'] || METADATA_SERVICE
}

/** `endpoint` is the URL of the instance's metadata service, with an IP address. */
export async function lookAtKeyServices(node: Node, file: ClusterFile, endpoint = metadataService()): Look {
  const needsRole = usesRole(file) || bucketUsesRole(file)
  const found = await Promise.all([
    needsRole ? lookAtRoleLogin(node, file.name, endpoint) : [],
    file.aws !== undefined && !needsRole ? lookForNoRoleLogin(node) : [],
    ...FILE_SETTINGS.map((setting) => lookAtOwnFile(node, setting, file.broker.settings[setting])),
  ])
  return found.flat()
}

/** Gets the role's credentials now, on a host that may have only its user and a release in use. */
export async function logInWithRole(
  node: Node,
  cluster: string,
  endpoint = metadataService(),
): Promise<void> {
  const due = await Promise.all([
    lookAtFolder(node.host, CONFIG_FOLDER, CONFIG_ACCESS),
    lookAtRoleLogin(node, cluster, endpoint),
  ])
  for (const { carryOut } of due.flat()) await carryOut()
}

async function lookAtRoleLogin(node: Node, cluster: string, endpoint: string): Look {
  const { host } = node
  const fields = {
    cluster,
    user: USER,
    home: HOME,
    program: PROGRAM,
    endpoint,
    address: new URL(endpoint).hostname,
    folder: path.basename(AWS_LOGIN_FOLDER),
    file: ROLE_LOGIN_FILE,
  }
  const [program, units, { enabled, active }, hasCredentials] = await Promise.all([
    lookAtFile(host, { path: PROGRAM, ...READABLE, text: programText('aws-login').toString() }),
    lookAtTimer(node, AWS_LOGIN_TIMER, { [AWS_LOGIN_SERVICE]: fields, [AWS_LOGIN_TIMER]: { cluster } }),
    unitState(node, AWS_LOGIN_SERVICE),
    isThere(host, ROLE_LOGIN_FILE),
  ])
  const enable: Pending = {
    kind: 'unit',
    name: AWS_LOGIN_SERVICE,
    before: 'disabled',
    after: 'enabled',
    done: `enabled ${AWS_LOGIN_SERVICE}`,
    carryOut: async () => void (await host.run(enableUnits([AWS_LOGIN_SERVICE]))),
  }
  const login: Pending = {
    kind: 'file',
    name: ROLE_LOGIN_FILE,
    before: hasCredentials ? 'credentials that could not be renewed' : null,
    after: "the credentials of the instance's role",
    done: `wrote ${ROLE_LOGIN_FILE}`,
    async carryOut() {
      const { exitCode, stdout } = await host.attempt(runOnce(AWS_LOGIN_SERVICE))
      if (exitCode === 0) return
      throw new ProvisionError(
        `${host.name} does not get the credentials of its role, which its broker needs for AWS KMS or the bucket:\n` +
          `  ${stdout.trim().replaceAll('\n', '\n  ')}\n` +
          'Check that the instance has its instance profile (npm run deploy). Then run this again',
      )
    },
  }
  const isCurrent = hasCredentials && active !== 'failed'
  return [...program, ...units, ...(enabled ? [] : [enable]), ...(isCurrent ? [] : [login])]
}

/** The service's file goes last, so the next run finds what a killed run has left. */
async function lookForNoRoleLogin({ host }: Node): Look {
  if (!(await isThere(host, `${UNIT_FOLDER}/${AWS_LOGIN_SERVICE}`))) return []
  const commands = [
    ...[AWS_LOGIN_TIMER, AWS_LOGIN_SERVICE].map(stopUnit),
    ...[AWS_LOGIN_FOLDER, PROGRAM].map(removePath),
    ...AWS_LOGIN_FILES.map((file) => removeUnit(path.basename(file), file)),
  ]
  return [
    {
      kind: 'unit',
      name: AWS_LOGIN_SERVICE,
      before: 'enabled',
      after: null,
      done: `removed ${AWS_LOGIN_SERVICE}`,
      // A running broker reads the credentials until it has other settings.
      withRestart: BROKER_UNIT,
      async carryOut() {
        for (const command of commands) await host.run(command)
      },
    },
  ]
}

/**
 * A follower needs no master key, so a new node without the file would get in sync, and fail once it leads. The check is a
 * change, not a refusal of the look: only the run makes the group kafka, to which the file must be given.
 */
async function lookAtOwnFile(node: Node, setting: string, file: string | undefined): Look {
  if (file === undefined || !path.isAbsolute(file) || file.includes('${')) return []
  const { host } = node
  const isReadable = async (): Promise<boolean> => (await host.run(lookForReadable(file, USER))).stdout !== ''
  if ((await Promise.all([isReadable(), hasLogs(node)])).includes(true)) return []
  return [
    {
      kind: 'file',
      name: file,
      before: `missing, or not readable by ${USER}`,
      after: `your file for ${setting}`,
      done: `found ${file}`,
      async carryOut() {
        if (await isReadable()) return
        throw new ProvisionError(
          `${host.name}: ${file} is missing or empty, or the user ${USER} cannot read it. The broker needs it for encrypted ` +
            `topics (${setting}), so it was not started. Put the file there, with the owner root:${USER} and the mode 0640. ` +
            'Then run this again',
        )
      },
    },
  ]
}

/**
 * Returns a remark for each KMS key that topics need and that the nodes' role does not get from cluster.yaml. Throws
 * ProvisionError if `changes` would take the role's credentials from the brokers while topics may need them.
 */
export function checkKmsKeys(
  file: ClusterFile,
  view: ClusterView | undefined,
  changes: readonly Pending[],
): string[] {
  if (file.aws === undefined || file.broker.settings[LOGIN_SETTING] !== undefined) return []
  const named = kmsKeysOf(file)
  const remarks = [...kmsKeysInUse(view)]
    .filter(([key]) => !named.includes(key))
    .map(
      ([key, topic]) =>
        `the topic ${topic} needs the KMS key ${key}, which cluster.yaml does not name. Add it to aws.kmsKeys, and run: npm run deploy`,
    )
  // With a bucket the service stays, and only the setting goes.
  const line = `${LOGIN_SETTING}=${ROLE_LOGIN_FILE}`
  const endsLogin = ({ name, before, after }: Pending): boolean =>
    name === AWS_LOGIN_SERVICE ? after === null : named.length === 0 && before?.includes(line) === true
  if (!changes.some(endsLogin)) return remarks
  if (view?.image === undefined) {
    remarks.push(
      'the quorum does not answer, so topics may still need one. Name the keys in aws.kmsKeys again',
    )
  }
  if (remarks.length === 0) return []
  throw new ProvisionError(
    'cluster.yaml names no KMS key any more, so the brokers would lose their credentials for AWS. Nothing was changed, because:\n  ' +
      remarks.join('\n  '),
  )
}

/** Each key with one topic that needs it: for new records, or because the key wraps one of the topic's data keys. */
function kmsKeysInUse(view: ClusterView | undefined): Map<string, string> {
  const topics = [...(view?.image?.topics.values() ?? [])]
  const names = new Map(topics.map(({ id, name }) => [id, name]))
  const masters = topics.map(({ name, configs }) => [configs.get('encryption.key'), name])
  for (const { key, value } of view?.tree?.entries ?? []) {
    const meaning = meaningOf(key)
    if (meaning?.kind === 'dataKey') masters.push([masterOf(value), names.get(meaning.topicId)])
  }
  return new Map(
    masters.flatMap(([master, topic]): [string, string][] => {
      const key = kmsKeyIn(master)
      return key === undefined || topic === undefined ? [] : [[key, topic]]
    }),
  )
}

/** Undefined for a damaged data key. Brokers replace it with their copy. */
function masterOf(text: string): string | undefined {
  try {
    return decodeWrappedKey(text).master
  } catch {
    return undefined
  }
}
