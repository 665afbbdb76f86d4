/** kafka-delegation-tokens: creates, lists, renews and expires tokens with which clients log in as their owner. */
import {
  createToken,
  type DelegationToken,
  describeTokens,
  expireToken,
  renewToken,
} from '../../client/admin/tokens.ts'
import type { Cluster } from '../../client/cluster.ts'
import { actionOf } from '../actions.ts'
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson, namesBrokers } from '../connect.ts'
import { callFailureOf, ToolError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import { principalsOf } from '../principals.ts'
import { logTime } from '../text/times.ts'
import { defineTool, type Terminal } from '../tool.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  create: { help: 'Create a token.' },
  describe: { help: 'List the tokens that you may see, with their secrets.' },
  renew: { help: 'Postpone the expiry of a token.' },
  expire: { help: 'End a token, now or after a period.' },
  'owner-principal': {
    value: 'User:NAME',
    help: 'With --create: the owner, if it is not you. With --describe: only the tokens of this owner; may be repeated.',
  },
  'renewer-principal': {
    value: 'User:NAME',
    help: 'With --create: who else may renew the token. May be repeated.',
  },
  'max-life-time-period': {
    value: 'MS',
    help: "With --create: the longest life of the token; -1 for the brokers' limit.",
  },
  'renew-time-period': {
    value: 'MS',
    help: "With --renew: the time from now to the expiry; -1 for the brokers' default.",
  },
  'expiry-time-period': {
    value: 'MS',
    help: 'With --expire: the time until the token expires; -1 ends it at once.',
  },
  hmac: { value: 'BASE64', help: 'With --renew and --expire: the secret of the token.' },
  ...OUTPUT_OPTION,
} as const satisfies OptionTable

type Options = Given<keyof typeof OPTIONS>

const PERIODS = {
  create: 'max-life-time-period',
  renew: 'renew-time-period',
  expire: 'expiry-time-period',
} as const
const HEADER = ['TOKENID', 'HMAC', 'OWNER', 'REQUESTER', 'RENEWERS', 'ISSUEDATE', 'EXPIRYDATE', 'MAXDATE']
const WIDTHS = [15, 30, 15, 15, 25, 15, 15, 15]

export const tool = defineTool({
  summary:
    'Creates, lists, renews and expires delegation tokens. It needs a login with a password or a certificate.',
  examples: {
    '--bootstrap-server localhost:9092 --command-config client.properties --create --max-life-time-period -1':
      'Create a token for yourself',
    '--bootstrap-server localhost:9092 --command-config client.properties --describe': 'List your tokens',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const action = checkedAction(given, terminal)
    const cluster = await connect(given, terminal)
    if (action === 'describe') await describe(cluster, given, terminal)
    else if (action === 'create') await create(cluster, given, terminal)
    else await changeExpiry(action, cluster, given, terminal)
  },
  report: (error, terminal) => terminal.err(callFailureOf(error)),
})

function checkedAction(given: Options, terminal: Terminal): keyof typeof PERIODS | 'describe' {
  const action = actionOf(
    given,
    ['create', 'renew', 'expire', 'describe'],
    'Command must include exactly one action: --create, --renew, --expire or --describe',
  )
  if (!namesBrokers(given, terminal)) given.required('bootstrap-server')
  if (given.has('bootstrap-server') && !given.has('cluster')) given.required('command-config')
  if (action === 'renew' || action === 'expire') {
    given.required('hmac')
    given.exclude(action, action === 'renew' ? ['renewer-principal', 'owner-principal'] : ['owner-principal'])
  } else given.exclude(action, ['hmac'])
  const own = action === 'describe' ? undefined : PERIODS[action]
  if (own !== undefined) given.required(own)
  given.exclude(
    action,
    Object.values(PERIODS).filter((period) => period !== own),
  )
  return action
}

async function create(cluster: Cluster, given: Options, terminal: Terminal): Promise<void> {
  const [renewers, [owner]] = [
    principalsOf(given, 'renewer-principal'),
    principalsOf(given, 'owner-principal'),
  ]
  const maxLifetimeMs = given.integer('max-life-time-period')!
  if (!wantsJson(given))
    terminal.out(
      `Calling create token operation with renewers :[${renewers.join(', ')}] , max-life-time-period :${maxLifetimeMs}`,
    )
  const token = await createToken(cluster, { owner, renewers, maxLifetimeMs })
  if (wantsJson(given)) terminal.json(jsonOf(token))
  else terminal.out(`Created delegation token with tokenId : ${token.tokenId}\n\n${tableOf([token])}`)
}

async function describe(cluster: Cluster, given: Options, terminal: Terminal): Promise<void> {
  const owners = principalsOf(given, 'owner-principal')
  const whose = owners.length === 0 ? 'current user.' : `owners: [${owners.join(', ')}]`
  if (!wantsJson(given)) terminal.out(`Calling describe token operation for ${whose}`)
  const tokens = await describeTokens(cluster, owners.length === 0 ? null : owners)
  if (wantsJson(given)) terminal.json(tokens.map(jsonOf))
  else terminal.out(`Total number of tokens : ${tokens.length}\n${tableOf(tokens)}`)
}

async function changeExpiry(
  action: 'renew' | 'expire',
  cluster: Cluster,
  given: Options,
  terminal: Terminal,
): Promise<void> {
  const [hmac, periodMs] = [given.required('hmac'), given.integer(PERIODS[action])!]
  if (!wantsJson(given))
    terminal.out(`Calling ${action} token operation with hmac :${hmac} , ${action}-time-period :${periodMs}`)
  if (!/^[A-Za-z\d+/]+=*$/.test(hmac))
    throw new ToolError('--hmac must be base64, as in the column HMAC of --describe.')
  const expiryTimeMs = await (action === 'renew' ? renewToken : expireToken)(
    cluster,
    Buffer.from(hmac, 'base64'),
    periodMs,
  )
  if (wantsJson(given)) terminal.json({ expiryTimeMs })
  // Kafka ends this line without a line break.
  else
    terminal.streams.stdout.write(
      `Completed ${action} operation. New expiry date : ${minuteOf(expiryTimeMs)}`,
    )
}

function jsonOf(token: DelegationToken): object {
  return { ...token, hmac: token.hmac.toString('base64') }
}

function tableOf(tokens: readonly DelegationToken[]): string {
  const rows = tokens.map(({ tokenId, hmac, owner, requester, renewers, ...times }) => [
    tokenId,
    hmac.toString('base64'),
    owner,
    requester,
    `[${renewers.join(', ')}]`,
    ...[times.issueTimeMs, times.expiryTimeMs, times.maxTimeMs].map(minuteOf),
  ])
  return [HEADER, ...rows]
    .map((row) => row.map((cell, at) => cell.padEnd(WIDTHS[at]!)).join(' '))
    .join('\n\n')
}

/** `2026-12-25T18:20`. A token may live longer than a Date can tell. */
function minuteOf(timeMs: number): string {
  return logTime(Math.min(timeMs, Date.UTC(9999, 11, 30)))
    .slice(0, 16)
    .replace(' ', 'T')
}
