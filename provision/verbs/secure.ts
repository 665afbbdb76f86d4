/** `secure` gives a cluster that runs in plain text TLS, logins and ACLs, while its clients keep working. */
import { Option } from 'commander'

import type { Switch } from '../apply/secure.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { UsageError } from '../operator/provision-error.ts'
import {
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  verb,
  withoutOption,
  type AcceptUnavailable,
} from './verb.ts'

interface SecureOptions extends AcceptUnavailable {
  readonly require?: true
  readonly allowPlain?: true
  readonly acceptDisconnects?: true
}

const WHAT_NEXT = {
  optional: `Security is optional: clients can use TLS and log in. A client that does not log in still has all permissions.
  1. Give each application a user and its snippet: npm run provision -- add-user NAME --write TOPIC
  2. See which clients do not log in yet: npm run provision -- status
  3. Refuse such clients: npm run provision -- secure --require`,
  required: `Security is required: every client must use TLS and log in.
To let the others in again: npm run provision -- secure --allow-plain`,
}

export const secure = verb<SecureOptions>({
  name: 'secure',
  summary: 'add TLS, authentication and ACLs to a plaintext cluster',
  description:
    'Adds TLS, authentication and ACLs to a plaintext cluster. Restarts the brokers one at a time, and also applies other ' +
    'edits of cluster.yaml. Clients keep their addresses and keep working.\n\n' +
    'When all clients log in, finish with --require. If a run ends early, repeat it.',
  options: [
    new Option('--require', 'refuse clients without TLS or authentication; restarts nothing').conflicts(
      'allowPlain',
    ),
    new Option(
      '--accept-disconnects',
      'with --require: continue even if such clients connected in the last 24 hours',
    ),
    new Option('--allow-plain', 'undo --require: clients without TLS or authentication get all permissions'),
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    withoutOption(),
    clusterNameOption(),
  ],
  async hosts({ target, without = [], ...options }, { acceptUnavailable = false, ...flags }) {
    const request = switchOf(flags)
    // A node that is left out could come back without security, and would then let everybody in.
    const needsAll = request?.mode !== 'optional'
    if (needsAll && without.length > 0)
      throw new UsageError('secure needs all nodes. --without works only with --allow-plain')
    const { secureHosts } = await import('../apply/secure.ts')
    const result = await secureHosts(
      target,
      { ...options, acceptUnavailable, ...(!needsAll && { without }) },
      request,
    )
    const changes = result.changes.map(({ node, step, what }) => `  node ${node}, ${step}: ${what}`)
    return {
      exitCode: EXIT_CODES.done,
      text: [...changes, WHAT_NEXT[result.security]].join('\n'),
      json: { ok: true, ...result, changed: result.changes.length + result.deeds.length },
    }
  },
  local: { instead: 'npm run provision -- --secure' },
})

function switchOf(flags: SecureOptions): Switch | undefined {
  if (flags.require) return { mode: 'required', acceptDisconnects: flags.acceptDisconnects === true }
  if (flags.acceptDisconnects) throw new UsageError('--accept-disconnects works only with --require')
  return flags.allowPlain ? { mode: 'optional' } : undefined
}
