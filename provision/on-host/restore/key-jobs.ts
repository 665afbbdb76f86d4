/** The jobs that use the node's master keys. No key leaves the node unwrapped. */
import { secretOfCopy } from '../../../broker/bucket/restore/batch-copier.ts'
import { encodeWrappedKey } from '../../../broker/encryption/wrapped-key.ts'
import type { JobContext } from './context.ts'
import { masterKeysOf, type TopicKeys } from './copies.ts'
import { isKeyFile } from '../../../broker/config/keys/broker-encryption.ts'

/** Unwraps one data key for each version of a master key. Resolves to a line for each topic that the brokers could not read. */
export async function tryKeys(
  context: JobContext,
  { topics }: { readonly topics: readonly (TopicKeys & { readonly name: string })[] },
): Promise<string[]> {
  const masters = masterKeysOf(context)
  const failures = new Map<string, string | undefined>()
  const lines = new Set<string>()
  for (const { name, topicId, keys } of topics) {
    for (const key of keys) {
      const { master, masterVersion } = key
      const version = `${master} ${masterVersion}`
      if (!failures.has(version))
        failures.set(
          version,
          await masters.unwrap(key, topicId).then(
            () => undefined,
            (error: Error) => error.message,
          ),
        )
      if (failures.get(version) === undefined) continue
      const advice = master.startsWith('aws-kms:')
        ? `Add ${masterVersion} to aws.kmsKeys, then: npm run deploy`
        : `Give the brokers the version ${masterVersion} of the master key${isKeyFile(master) ? `: npm run provision -- master-key` : ''} ${master}`
      lines.add(`${name} cannot be read: ${failures.get(version)}. ${advice}`)
    }
  }
  return [...lines]
}

/** Resolves to the wrapped data keys for the copy of a topic. */
export async function keysOfCopy(
  context: JobContext,
  { topicId, keys, copyId }: TopicKeys & { readonly copyId: string },
): Promise<string> {
  const masters = masterKeysOf(context)
  let text = ''
  for (const key of keys) {
    const secret = secretOfCopy(await masters.unwrap(key, topicId), copyId)
    text += `${encodeWrappedKey({ ...key, ...(await masters.wrap(key.master, secret, copyId)) })}\n`
  }
  return text
}
