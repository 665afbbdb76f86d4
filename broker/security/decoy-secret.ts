/**
 * The secret from which brokers make the salts of unknown users (sasl/passwords.ts). A client that could compute these
 * salts would know which users exist. So would a client that gets different salts from two brokers. The first broker
 * with a SASL listener writes the secret into the tree.
 */
import { randomBytes } from 'node:crypto'
import { alterValues, type ChangingMetadata } from '../metadata/alter-values.ts'
import { DECOY_SECRET_KEY } from '../metadata/keys.ts'
import type { Logger } from '../../common/runtime/logger.ts'

/** Resolves to a function that returns the secret. If the tree has none, this broker keeps the last one that it knew. */
export async function shareDecoySecret({
  metadata,
  logger,
}: {
  readonly metadata: ChangingMetadata
  readonly logger: Logger
}): Promise<() => string> {
  const stored = (): string | undefined => metadata.entry(DECOY_SECRET_KEY)?.value
  let secret = JSON.stringify({ version: 1, secret: randomBytes(32).toString('base64url') })
  try {
    await alterValues(metadata, () =>
      stored() === undefined ? [{ key: DECOY_SECRET_KEY, value: secret }] : [],
    )
  } catch (error) {
    // A full quorum must not keep the broker from starting.
    logger.warn(
      { error },
      'cannot store the secret for the salts of unknown users; the next broker that starts tries again',
    )
  }
  secret = stored() ?? secret
  return () => (secret = stored() ?? secret)
}
