/** A broker names a user's salt at the beginning of each login, to anybody. A new password has a new salt. */
import { parseAddress } from '../../client/address.ts'
import { Cluster } from '../../client/cluster.ts'
import type { ClusterOptions } from '../../client/cluster-options.ts'
import { Connection } from '../../client/connection.ts'
import { checked } from '../../client/errors.ts'
import { SaslAuthenticate } from '../../common/protocol/apis/sasl-authenticate.ts'
import { SaslHandshake } from '../../common/protocol/apis/sasl-handshake.ts'
import { runMechanism } from '../../common/security/log-in.ts'
import { escapeName, type ScramMechanism } from '../../common/security/scram.ts'

/** With a password it completes the login, so the salt surely belongs to that password. Without one it hangs up, and no login fails. */
export async function saltOf(
  options: ClusterOptions,
  { mechanism, user, password }: { mechanism: ScramMechanism; user: string; password?: string },
  signal: AbortSignal,
): Promise<string> {
  const { login: _, ...withoutLogin } = options
  const cluster = new Cluster(withoutLogin)
  const addresses = cluster.settings.bootstrap.map(parseAddress)
  // The connection is our own. While a broker is slow, a Cluster asks the others for metadata, which they count as a failed login.
  let connection: Connection
  let attempts = 0
  let salt = ''
  const exchange = async (message: string): Promise<string> => {
    const reply = checked(
      await connection.request(SaslAuthenticate, { authBytes: Buffer.from(message) }),
    ).authBytes.toString()
    salt = /,s=([^,]*)/.exec(reply)?.[1] ?? salt
    return reply
  }
  const attempt = async (): Promise<string> => {
    connection?.close()
    connection = new Connection(addresses[attempts++ % addresses.length]!, cluster.settings)
    checked(await connection.request(SaslHandshake, { mechanism }))
    if (password === undefined) await exchange(`n,,n=${escapeName(user)},r=salt`)
    else await runMechanism({ mechanism, user, password }, exchange)
    return salt
  }
  return cluster.retry('The request for a salt', attempt, { signal }).finally(() => connection?.close())
}
