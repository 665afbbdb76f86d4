/** What all SASL mechanisms have in common. A mechanism knows nothing of connections or of Kafka's requests. */
import type { ConnectionInfo } from '../../../common/protocol/connection-info.ts'
import type { Identity } from '../access.ts'

/** The result of a login. */
export interface Proof {
  readonly identity: Identity
  /** When the token expires, as far as is known at the login. */
  readonly expiresAtMs?: number
  /** Returns the reason if the password or token is no longer valid. */
  readonly whyRevoked: () => string | undefined
}

export type Outcome = { readonly reply: Buffer } & ({ readonly next: Step } | { readonly proof: Proof })

/** Takes the client's next message. A mechanism is its first step. Fails with LoginError or LoginUnavailableError. */
export type Step = (
  message: Buffer,
  client: Pick<ConnectionInfo, 'clientHost' | 'signal'>,
) => Outcome | Promise<Outcome>

/** The login is refused. The message is for the audit log, and never contains a secret. */
export class LoginError extends Error {
  override readonly name = 'LoginError'
  /** The name that the client has claimed. */
  readonly user: string | undefined
  readonly forClient: string

  constructor(reason: string, user?: string, forClient = reason) {
    super(reason)
    this.user = user
    this.forClient = forClient
  }
}

/** The broker cannot check the login now. It closes the connection, because clients give up after a refusal. */
export class LoginUnavailableError extends Error {
  override readonly name = 'LoginUnavailableError'
}

/** SASL lets a client ask to act as another user. Kafka does not allow that. */
export function checkAuthorizationId(id: string, user: string): void {
  if (id !== '' && id !== user) throw new LoginError('the authorization id differs from the user name', user)
}
