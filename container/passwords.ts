/**
 * Keeps the stored SCRAM passwords in step with the variables. A stored password that differs may be the newer one, so it is replaced
 * only if its variable has changed since the last start. A file beside the logs has the salted hashes of that start's variables.
 */
import { existsSync, readFileSync } from 'node:fs'

import { alterSettings } from '../broker/metadata/alter-settings.ts'
import type { ClusterMetadata } from '../broker/metadata/cluster-metadata.ts'
import { decodeCredential, userKey } from '../broker/metadata/security-keys.ts'
import { type FirstPassword, firstUsers } from '../broker/security/first-users.ts'
import type { Logger } from '../common/runtime/logger.ts'
import { replaceFile } from '../common/runtime/replace-file.ts'
import { isPassword } from '../common/security/scram.ts'

type Users = Awaited<ReturnType<typeof firstUsers>>

export async function applyPasswords(
  passwords: readonly FirstPassword[],
  logDirectory: string,
  metadata: ClusterMetadata,
  logger: Logger,
): Promise<void> {
  if (passwords.length === 0) return
  const file = `${logDirectory}/.password-variables.json`
  const users = await firstUsers(passwords)
  const former = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Users) : users
  for (const { name, mechanism, password } of passwords) {
    const stored = metadata.image.credentials.get(name)?.get(mechanism)
    if (stored && (await isPassword(mechanism, stored, password))) continue
    const [given, last] = [users, former].map(
      (list) => list.find((user) => user.name === name)?.credentials[mechanism],
    )
    if (last && (await isPassword(mechanism, decodeCredential(mechanism, last), password))) {
      logger.warn(
        {},
        `The ${mechanism} password of ${name} is not the one in the variables, and may be newer.${stored ? ' The stored password still works.' : ''} To set it, run: kafka-configs.sh --bootstrap-server HOST:PORT --command-config FILE --alter --user ${name} --add-config '${mechanism}=[password=PASSWORD]'`,
      )
      continue
    }
    await alterSettings(metadata, userKey(name), (current) => new Map(current).set(mechanism, given!))
    logger.info({}, `The ${mechanism} password of ${name} is now the one in the variables.`)
  }
  await replaceFile(file, JSON.stringify(users), { mode: 0o600 })
}
