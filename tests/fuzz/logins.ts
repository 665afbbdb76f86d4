/**
 * Damages logins: their frames, the messages of their mechanisms, and the fields of JSON Web Tokens. The broker must
 * never fail unexpectedly, and never admit a client that lacks the secret. Nonces and keys differ between runs.
 */
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { SaslAuthenticate } from '../../common/protocol/apis/sasl-authenticate.ts'
import { SaslHandshake } from '../../common/protocol/apis/sasl-handshake.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { MalformedFrameError } from '../../common/protocol/reader.ts'
import { type ClientLogin, runMechanism } from '../../common/security/log-in.ts'
import { identityProvider } from '../support/identity-provider.ts'
import { ALICE, ClosedError, loginScene, PROVIDER } from '../support/login-scene.ts'
import { mutate } from './mutate.ts'
import type { Random } from './random.ts'

const STRANGER = identityProvider()
const CLAIMS = ['exp', 'nbf', 'iat', 'iss', 'aud', 'scope']
const HEADERS = ['alg', 'kid', 'crit', 'b64', 'typ', 'jwk']
const ODD_VALUES = [
  undefined,
  null,
  false,
  0,
  -1e300,
  1e300,
  '',
  'none',
  'HS256',
  [],
  ['b64'],
  {},
  STRANGER.jwks.keys[0],
]

export async function fuzzLogin(random: Random): Promise<void> {
  const scene = await loginScene(random.pick([Infinity, 2000]))
  const sometimes = (chance: number, bytes: Buffer): Buffer =>
    random.chance(chance) ? mutate(bytes, random) : bytes
  const { session, send, sendFrame } = scene.connect(undefined, (frame) => sometimes(0.15, frame))
  const hasSecret = random.chance(0.5)
  const login = randomLogin(hasSecret, random)
  const version = random.below(2)
  try {
    for (let left = random.pick([0, 1, 1, 1, 1, 1, 1, 2]); left > 0; left -= 1)
      await send(SaslHandshake, version, { mechanism: login.mechanism })
    await runMechanism(login, async (message) => {
      const authBytes = sometimes(0.4, Buffer.from(message))
      if (version === 0) return String(await sendFrame(authBytes))
      return String((await send(SaslAuthenticate, random.below(3), { authBytes })).authBytes)
    })
  } catch (error) {
    if (![KafkaError, MalformedFrameError, ClosedError].some((kind) => error instanceof kind)) throw error
  }
  const unexpected = scene.lines.find(({ level }) => level === 'error')
  if (unexpected !== undefined) throw unexpected.fields['err'] as Error
  if (session.admits(Metadata, '') && !(hasSecret && session.identity.user === ALICE.user))
    throw new Error(`${login.mechanism} has admitted ${session.identity.user}`)
}

function randomLogin(hasSecret: boolean, random: Random): ClientLogin {
  const mechanism = random.pick(['PLAIN', 'SCRAM-SHA-256', 'OAUTHBEARER'] as const)
  if (mechanism !== 'OAUTHBEARER')
    return { ...ALICE, mechanism, isToken: random.chance(0.1), ...(!hasSecret && { password: 'guess' }) }
  const odd = (names: string[]): object =>
    random.chance(0.5) ? { [random.pick(names)]: random.pick(ODD_VALUES) } : {}
  return { mechanism, token: (hasSecret ? PROVIDER : STRANGER).token(odd(CLAIMS), odd(HEADERS)) }
}
