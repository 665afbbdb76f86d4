/**
 * Explains from the brokers' recent log why clients could not connect or log in. These findings are only notices, because any client can
 * cause them. Clients choose their ids and names. So these never decide what is found, and only plain names go into commands.
 */
import { parseLine, type ParsedLine } from '../commands/log-line.ts'
import { inLine } from '../../diagnosis/words.ts'
import { BROKERS } from '../plan/security.ts'
import { isSeen, type ClusterFacts } from './facts.ts'
import type { Problem, ProblemKind } from '../../diagnosis/known-problems.ts'
import { companionOfUser } from '../cluster-file/companions/list.ts'
import { fix, type Fix, run, say } from '../../diagnosis/steps.ts'

const RECENT_MS = 15 * 60_000
const MAX_NAME_CHARS = 80
const MAX_REASON_CHARS = 200
const PLAIN_NAME = /^\w[\w.@-]*$/
const PROVISION = 'npm run provision --'
const NOT_ITS_USER = fix`only the nodes' own services have this user. Stop that client, or give it a user: [[${PROVISION} add-user NAME]]`

/** Returns a field of the log line as text. Empty if there is none. */
type Field = (name: string) => string

interface Mistake {
  readonly kind: Extract<ProblemKind, `client-${string}`>
  /** Matches the beginning of "MESSAGE: PROBLEM" or "MESSAGE: REASON". The first mistake that matches counts. */
  readonly said: RegExp
  readonly cause?: string
  readonly why?: string
  readonly command?: (field: Field) => Fix
}

const MISTAKES: readonly Mistake[] = [
  {
    kind: 'client-tls-fails',
    said: /^TLS handshake failed: distrusted/,
    cause:
      "the client does not trust this cluster's CA, or uses an address that the certificate does not name. connect prints both.",
  },
  {
    kind: 'client-tls-fails',
    said: /^TLS handshake failed: hung up/,
    cause:
      "not known. Possibly the client only exited. If it reports an error, it does not trust this cluster's CA, or uses an address that the certificate does not name.",
    why: 'this matters only if a client at this address reports errors.',
    command: () =>
      fix`if the client reports errors, give it the settings from: [[${PROVISION} connect USER]]`,
  },
  {
    kind: 'client-tls-fails',
    said: /^TLS handshake failed: plain text/,
    cause: 'the client uses no TLS, and this listener requires it.',
    command: (field) =>
      fix`set security.protocol=${plain(field('protocol'), 'SASL_SSL')} in the client. For all its settings: [[${PROVISION} connect USER]]`,
  },
  {
    kind: 'client-tls-fails',
    said: /^connection closed: [^:]+: the client speaks TLS/,
    cause: 'the client uses TLS, and this listener has none.',
    command: () =>
      fix`set security.protocol=PLAINTEXT in the client, or give the cluster TLS: [[${PROVISION} secure]]`,
  },
  {
    kind: 'client-tls-fails',
    said: /^TLS handshake failed: (no certificate|expired|foreign authority|wrong purpose|not a broker)/,
    cause:
      'the client has no valid certificate for this listener, or uses the wrong port. connect prints the port and a new certificate.',
  },
  {
    kind: 'client-tls-fails',
    said: /^TLS handshake failed: (old protocol|no shared cipher)/,
    cause: "the client's TLS library is too old, or its settings forbid TLS 1.2 and 1.3.",
    command: () =>
      say('update the client, or remove ssl.enabled.protocols and ssl.cipher.suites from its settings'),
  },
  {
    kind: 'client-tls-fails',
    said: /^TLS handshake failed: (our certificate expired|not yet valid)/,
    cause: 'a certificate has expired, or a clock is wrong.',
    command: () => say(`if no expired certificate is named above, correct the client's clock`),
  },
  {
    kind: 'client-tls-fails',
    said: /^TLS handshake failed: (timeout|too many)/,
    cause: 'not known. Possibly the network, the client or the broker is slow.',
    command: () => run(`${PROVISION} self-test`),
  },
  { kind: 'client-tls-fails', said: /^TLS handshake failed/ },
  {
    kind: 'client-login-fails',
    said: /^login failed: did not log in/,
    cause: 'not known. Possibly the network, the client or the broker is slow.',
  },
  {
    kind: 'client-login-fails',
    said: /^login failed: sent \w+ before logging in/,
    cause: 'the client does not log in. It needs security.protocol=SASL_SSL, a user and a password.',
  },
  {
    kind: 'client-login-fails',
    said: /^login failed: (the mechanism is not enabled|the user has no password for)/,
    cause: "the client's sasl.mechanism does not match the listener. The default of many clients is GSSAPI.",
  },
  {
    kind: 'client-login-fails',
    said: /^login failed: wrong password/,
    cause: 'the client has an old or mistyped password, or somebody is guessing passwords.',
    command: (field) =>
      say(
        `give the client the right password. If it is lost (this cuts off all clients of the user): ${PROVISION} reset-password ${plain(field('user'), 'USER')}`,
      ),
  },
  {
    kind: 'client-login-fails',
    said: /^login failed: unknown user/,
    cause: 'the name is mistyped, the user was removed, or somebody is guessing passwords.',
    command: (field) =>
      fix`correct the name in the client. If the user should exist: [[${PROVISION} add-user ${plain(field('user'), 'USER')}]]`,
  },
  {
    kind: 'client-login-fails',
    said: /^login failed: the (delegation )?token/,
    cause: "the client's token has expired, or is not meant for this cluster.",
    command: () =>
      say('get the client a new token. If that fails too, check the clocks, and oauth in cluster.yaml'),
  },
  {
    kind: 'client-login-fails',
    said: /^login failed: no ACL names/,
    cause: 'the token is valid, but neither its user nor one of its teams has a permission.',
    command: () =>
      say('if the user should have access, add it or its team to users or teams in cluster.yaml, and apply'),
  },
  {
    kind: 'client-login-fails',
    said: /^login failed: the user .*, so a token cannot have that name/,
    cause: 'the token is valid, but its name belongs to a user with a password or a certificate.',
    command: () =>
      say('if both are the same user, add the name to the setting sasl.oauthbearer.shared.users'),
  },
  { kind: 'client-login-fails', said: /^login failed: ./ },
]

/** Returns one problem for each mistake, with its latest case. */
export function clientProblems({ nodes, nowMs, wantedSecurity = 'none' }: ClusterFacts): Problem[] {
  const lines = nodes
    .filter(isSeen)
    // If a broker lacks the security of cluster.yaml, the mistake is not that of the clients.
    .filter(({ host }) => wantedSecurity === 'none' || host.security.mode !== 'none')
    .flatMap(({ host }) =>
      host.security.words.filter(({ timeMs = 0 }) => nowMs + host.clock.clockOffsetMs - timeMs < RECENT_MS),
    )
    .toSorted((a, b) => b.timeMs! - a.timeMs!)
    .map(({ text }) => fieldsOf(parseLine(text)))
    // Other lines only count what the broker has left out.
    .filter((field) => field('reason') !== '')
    .filter((field) => !isOfKit(field) || !nodes.some(({ address }) => address === field('client')))
  const cases = Map.groupBy(lines, (field) =>
    MISTAKES.find(({ said }) => said.test(`${field('message')}: ${field('problem') || field('reason')}`)),
  )
  return [...cases].flatMap(([mistake, same]) => (mistake === undefined ? [] : [problemOf(mistake, same)]))
}

/**
 * From a node's address, these lines are about the kit's own services, which have findings of their own. A companion tries its old
 * password until it restarts with the new one, and a service that stops hangs up.
 */
function isOfKit(field: Field): boolean {
  return (
    field('listener') === BROKERS ||
    field('problem') === 'hung up' ||
    companionOfUser(field('user')) !== undefined
  )
}

function fieldsOf({ message, fields }: ParsedLine): Field {
  const all: ParsedLine['fields'] = { ...fields, message }
  return (name) => (typeof all[name] === 'string' ? all[name] : '')
}

function problemOf({ kind, said, cause, why, command }: Mistake, cases: readonly Field[]): Problem {
  const latest = cases[0]!
  const others = new Set(cases.map(textOf)).size - 1
  return {
    kind,
    about: said.source,
    text: `${textOf(latest)}${others === 0 ? '' : ` (and ${others} more like it)`}`,
    ...(cause !== undefined && { cause }),
    ...(why !== undefined && { why }),
    ...(command !== undefined && (companionOfUser(latest('user')) ? NOT_ITS_USER : command(latest))),
  }
}

function textOf(field: Field): string {
  const name = (key: string): string => inLine(field(key), MAX_NAME_CHARS)
  const quoted = (lead: string, key: string): string =>
    field(key) === '' ? '' : `${lead} ${JSON.stringify(name(key))}`
  const who = `client${quoted('', 'clientId')} at ${name('client')}${quoted(', user', 'user')}${quoted(', certificate', 'subject')}`
  return `${who}: ${inLine(field('reason'), MAX_REASON_CHARS)}`
}

function plain(name: string, placeholder: string): string {
  return PLAIN_NAME.test(name) ? name : placeholder
}
