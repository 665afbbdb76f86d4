/** SaslHandshake and SaslAuthenticate: carry the messages of a login. security/sasl/login.ts has the rules. */
import type { SaslAuthenticate } from '../../common/protocol/apis/sasl-authenticate.ts'
import type { SaslHandshake } from '../../common/protocol/apis/sasl-handshake.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Login } from '../security/sasl/login.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'

export const saslHandshake: Handler<typeof SaslHandshake> = async ({ mechanism }, context) => {
  const login = loginOf(context)
  const { mechanisms } = login
  try {
    await login.handshake(mechanism, context.apiVersion, context.clientId)
    return { errorCode: 0, mechanisms }
  } catch (error) {
    if (!(error instanceof KafkaError) || error.error !== 'UNSUPPORTED_SASL_MECHANISM') throw error
    return { errorCode: error.code, mechanisms }
  }
}

export const saslAuthenticate: Handler<typeof SaslAuthenticate> = async ({ authBytes }, context) => {
  const { reply, lifetimeMs } = await loginOf(context).authenticate(authBytes)
  return { errorCode: 0, errorMessage: '', authBytes: reply, sessionLifetimeMs: lifetimeMs }
}

function loginOf({ session }: RequestContext): Login {
  if (session.login !== undefined) return session.login
  throw new KafkaError('ILLEGAL_SASL_STATE', 'this listener is for clients without SASL')
}

export const saslHandshakeFailed: ErrorResponse<typeof SaslHandshake> = (_request, error) => ({
  errorCode: error.code,
  mechanisms: [],
})

export const saslAuthenticateFailed: ErrorResponse<typeof SaslAuthenticate> = (_request, error) => ({
  errorCode: error.code,
  errorMessage: error.text,
  authBytes: Buffer.alloc(0),
})
