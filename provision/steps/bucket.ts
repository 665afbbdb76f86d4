/**
 * Gives the hosts what their brokers need for the bucket (docs/bucket.md). A new bucket or login is tested from a host before
 * any broker gets it. A bucket that the hosts have already may be away.
 */
import { existsSync } from 'node:fs'

import { certificatesIn } from '../../common/runtime/pem.ts'
import { EncodingError, pemBlocks, readText, withoutHashComments } from '../../common/runtime/text-file.ts'
import { loginInFile } from '../../common/security/aws.ts'
import { askThrough, clusterIdOn, commonest } from '../cluster/bucket-calls.ts'
import { refuseUnusable } from '../cluster/bucket-guards.ts'
import { propertiesOn } from '../cluster/security-mode.ts'
import { BUCKET_SETTINGS, bucketUsesRole } from '../cluster-file/bucket.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { clusterFolder } from '../cluster-file/inventory.ts'
import { putFile } from '../commands/files.ts'
import { BROKER_UNIT, BUCKET_FILES, READABLE } from '../commands/host-layout.ts'
import type { Look, Node } from '../hosts/node.ts'
import type { AskBucket } from '../on-host/bucket-requests.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { Pending } from '../plan/difference.ts'
import { recipientsText } from '../secrets/in-bucket.ts'
import { lookAtSecrets, lookForSecretsFile, teamFile, type BucketLook } from './bucket-secrets.ts'
import { accessOf, fileDifferences, lookForNoFile, readIfThere } from './files.ts'
import { logInWithRole } from './key-services.ts'
import type { ReleasedHost } from './services.ts'

const { url: URL_KEY, region: REGION_KEY, loginFile: LOGIN_KEY, authority: TRUST_KEY } = BUCKET_SETTINGS

export interface WantedBucket {
  /** The texts of the login and of the store's authority, by the setting that names each file. */
  readonly files: Readonly<Record<string, string>>
  /** The recipients that a host has, for a new host. */
  readonly recipients: string | undefined
  /** A restore prepares the hosts. It sees to the prefix and to the secrets file itself. */
  readonly isRestoring: boolean
}

/** A file that this machine lacks comes from a host. Throws ProvisionError. */
export async function wantedBucket(
  nodes: readonly Node[],
  { bucket }: Pick<ClusterFile, 'bucket'>,
  isRestoring = false,
): Promise<WantedBucket | undefined> {
  if (bucket === undefined) return undefined
  const files: Record<string, string> = {}
  for (const [key, partOf, valuesOf] of [
    ['loginFile', loginIn, withoutHashComments],
    ['authority', authoritiesIn, pemBlocks],
  ] as const) {
    const file = bucket[key]
    if (file === undefined) continue
    try {
      const text = existsSync(file)
        ? partOf(readText(file, valuesOf))
        : await textOn(nodes, BUCKET_FILES[key])
      if (text === undefined) throw new Error('it does not exist, and no host has it yet')
      files[BUCKET_SETTINGS[key]] = text
    } catch (error) {
      if (error instanceof EncodingError) throw error
      throw new ProvisionError(
        `bucket.${key}: ${file} cannot be used: ${(error as Error).message}. Nothing was changed.`,
      )
    }
  }
  return { files, recipients: await textOn(nodes, BUCKET_FILES.recipientsFile), isRestoring }
}

/** The operator's other profiles stay on this machine. */
function loginIn(text: string): string {
  const { keyId, secret, sessionToken } = loginInFile(text) ?? {}
  const token = sessionToken ? `aws_session_token = ${sessionToken}\n` : ''
  if (keyId) return `[default]\naws_access_key_id = ${keyId}\naws_secret_access_key = ${secret}\n${token}`
  throw new Error('it needs the three lines [default], aws_access_key_id = … and aws_secret_access_key = …')
}

function authoritiesIn(text: string): string {
  const certificates = certificatesIn(text)
  if (certificates.length === 0) throw new Error('it has no PEM certificate')
  return certificates.join('')
}

/** The text that most hosts have, because one host may have missed a change. */
async function textOn(nodes: readonly Node[], path: string): Promise<string | undefined> {
  const found = await Promise.all(nodes.map(({ host }) => readIfThere(host, path)))
  return commonest(found.map((file) => file?.text))
}

/** Compares the bucket's files on one host. */
export async function lookAtBucketFiles(node: ReleasedHost, file: ClusterFile): Look {
  const found = await Promise.all([
    lookAtCopy(node, 'loginFile'),
    lookAtCopy(node, 'authority'),
    lookForRecipients(node, file),
  ])
  return found.flat()
}

/** The difference shows none of the content. */
async function lookAtCopy(node: ReleasedHost, key: 'loginFile' | 'authority'): Look {
  const { host, bucket, plan } = node
  const [path, text] = [BUCKET_FILES[key], bucket?.files[BUCKET_SETTINGS[key]]]
  if (text === undefined) return inItsTurn(await lookForNoFile(host, path))
  const [found, [present]] = await Promise.all([readIfThere(host, path), propertiesOn([node])])
  if (found?.text === text) return accessOf(host, 'file', path, found, READABLE)
  const due = fileDifferences(host, { path, text, ...READABLE }, found).map(
    ({ diff: _diff, ...pending }) => ({
      ...pending,
      before: found ? 'another content' : null,
      after: `the content of bucket.${key}`,
    }),
  )
  return found && present?.get(URL_KEY) !== plan.settings.get(URL_KEY) ? inItsTurn(due) : due
}

/** A running broker needs its files until it has other settings. */
function inItsTurn(due: readonly Pending[]): Pending[] {
  return due.map((pending) => ({ ...pending, withRestart: BROKER_UNIT }))
}

/** Only writes a missing file. bucket-secrets.ts changes it, because the bucket shows whether this checkout is behind. */
async function lookForRecipients({ host, bucket }: ReleasedHost, file: ClusterFile): Look {
  const path = BUCKET_FILES.recipientsFile
  if (bucket === undefined) return inItsTurn(await lookForNoFile(host, path))
  const found = await readIfThere(host, path)
  if (found?.text) return accessOf(host, 'file', path, found, READABLE)
  const carryOut = async (): Promise<void> => {
    const stdin = bucket.recipients ?? recipientsText((await teamFile(clusterFolder(file))).label)
    await host.run(putFile(path, READABLE), { stdin })
  }
  return [
    {
      kind: 'file',
      name: path,
      before: null,
      after: "the team's public keys",
      done: `wrote ${path}`,
      carryOut,
    },
  ]
}

/** What is due once for the whole cluster. Throws ProvisionError if the prefix is another cluster's. */
export async function lookAtBucket(
  hosts: readonly ReleasedHost[],
  file: ClusterFile,
  report: (line: string) => void,
): Promise<BucketLook> {
  const first = hosts[0]!
  const { bucket, plan } = first
  if (bucket === undefined || bucket.isRestoring) return {}
  const url = plan.settings.get(URL_KEY)!
  const [clusterId, ...tested] = await Promise.all([clusterIdOn(hosts), ...hosts.map(hasWayToBucket)])
  const isNew = clusterId === undefined || !tested.includes(true)
  const folder = clusterFolder(file)
  const probe: Pending = {
    kind: 'bucket',
    name: url,
    before: null,
    after: 'tested from this host, before any broker uses it',
    done: `tested the bucket ${url}`,
    // A volume with records may have been mounted since the look.
    async carryOut() {
      const weakness = await refuseUnusable(await reachBucket(first, file), url, await clusterIdOn(hosts))
      if (weakness !== undefined) report(weakness)
    },
  }
  const secretsFile = bucket.recipients === undefined ? lookForSecretsFile(folder, report) : []
  return {
    probe: [...(isNew ? [probe] : []), ...secretsFile],
    ...(await lookAtSecrets(hosts, folder, url, { isNew: isNew || secretsFile.length > 0, report })),
  }
}

/** The host needs only its user and the release. Another release may be in use. */
async function reachBucket(host: ReleasedHost, file: ClusterFile): Promise<AskBucket> {
  if (bucketUsesRole(file)) await logInWithRole(host, file.name)
  return askThrough(host, host.plan.settings, { release: host.release.id, files: host.bucket!.files })
}

/** Whether the host has the planned address, login and authority already. */
async function hasWayToBucket(node: ReleasedHost): Promise<boolean> {
  const { host, plan, bucket } = node
  const [[present], ...same] = await Promise.all([
    propertiesOn([node]),
    ...Object.entries(bucket!.files).map(
      async ([setting, text]) => (await readIfThere(host, plan.settings.get(setting)!))?.text === text,
    ),
  ])
  const keys = [URL_KEY, REGION_KEY, LOGIN_KEY, TRUST_KEY]
  return !same.includes(false) && keys.every((key) => present?.get(key) === plan.settings.get(key))
}
