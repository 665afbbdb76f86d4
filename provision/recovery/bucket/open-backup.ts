/** Reads a whole backup, and opens its sealed objects on the operator's machine. Writes nothing. */
import { METADATA_KEY, SECRETS_KEY } from '../../../broker/bucket/layout.ts'
import type { Owner } from '../../../broker/bucket/owner.ts'
import type { StoredTopic } from '../../../broker/bucket/restore/survey.ts'
import { decodeSnapshot, type MetadataSnapshot } from '../../../broker/metadata/snapshot.ts'
import { labelOf, unseal } from '../../../common/security/age.ts'
import type { Top } from '../../on-host/restore/bucket-jobs.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { hasKey, parseLabel, type Team } from '../../secrets/label.ts'
import type { Secrets } from '../../secrets/merge.ts'
import { noOwnKey, type OwnKey, ownKeys } from '../../secrets/own-key.ts'
import { openSealed } from '../../secrets/secrets-file.ts'
import { refuseLaterRelease } from './planned-topic.ts'
import type { Site } from './site.ts'
import type { Moment } from '../../../broker/bucket/restore/moment.ts'
import { chooseMoment, type MomentRequest } from './moment.ts'

export interface SharedSecrets {
  readonly team: Team
  readonly secrets: Secrets
}

export interface OpenedBackup {
  readonly owner: Owner | undefined
  /** Undefined if the object is missing or damaged, like the next one. */
  readonly snapshot: MetadataSnapshot | undefined
  readonly shared: SharedSecrets | undefined
  /** As they were at `moment`. */
  readonly stored: readonly StoredTopic[]
  readonly moment: Moment
  /** The names of the topics that stay in the bucket. */
  readonly without?: readonly string[] | undefined
}

/** Throws ProvisionError if there is no backup, or if this person or this release cannot read it. */
export function openBackup(site: Site, request: MomentRequest = {}): Promise<OpenedBackup> {
  const { ask, progress, url } = site
  return progress.step('read', async (result) => {
    const top = await ask('readTop', {})
    const keys = await ownKeys()
    const [shared, snapshot] = [await openSecrets(top, keys), await openMetadata(top, keys)]
    const moment = { ...(await chooseMoment(site, request)), withLaterSchemas: true }
    const stored = await ask('survey', { depth: 'listing', moment })
    if (top.metadata === undefined && stored.length === 0)
      throw new ProvisionError(
        `${url} has no backup. The last part of this address must be the prefix of the old cluster, by default its name`,
      )
    refuseLaterRelease(stored)
    result(url)
    return { owner: top.owner, snapshot, shared, stored, moment, without: request.without }
  })
}

async function openSecrets(
  { secrets: text = '' }: Top,
  keys: readonly OwnKey[],
): Promise<SharedSecrets | undefined> {
  const label = parseLabel(await labelOf(text))
  if (label === undefined) return undefined
  if (!keys.some(({ publicKey }) => hasKey(label.people, publicKey)))
    throw wrongKey(
      SECRETS_KEY,
      keys,
      label.people.map(({ name, publicKey }) => `${name} (${publicKey})`).join(', '),
    )
  return openSealed('', { label, text }).then(
    (secrets) => ({ team: label, secrets }),
    () => undefined,
  )
}

async function openMetadata(
  { metadata }: Top,
  keys: readonly OwnKey[],
): Promise<MetadataSnapshot | undefined> {
  if (metadata === undefined) return undefined
  const privateKeys = keys.map(({ privateKey }) => privateKey)
  const opened = await unseal(privateKeys, Buffer.from(metadata, 'base64')).catch((error: Error) => {
    if (error.message.includes('no identity matched'))
      throw wrongKey(METADATA_KEY, keys, 'the people of the team')
  })
  try {
    return opened === undefined ? undefined : decodeSnapshot(opened.toString())
  } catch (error) {
    throw new ProvisionError(`${METADATA_KEY} in the bucket cannot be used: ${(error as Error).message}`)
  }
}

function wrongKey(object: string, [own]: readonly OwnKey[], people: string): ProvisionError {
  const why = own === undefined ? noOwnKey() : `it is not encrypted for your key ${own.publicKey}`
  return new ProvisionError(
    `${object} in the bucket cannot be opened, because ${why}. It needs the age key of one of: ${people}. ` +
      'Name the file with that key in BROKERKIT_AGE_KEY_FILE',
  )
}
