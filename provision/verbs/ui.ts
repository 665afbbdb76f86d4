/** `ui` opens the page of a cluster. `ui-password` sets the password of an account, and `sso-secret` the secret of single sign-on. */
import { once } from 'node:events'
import process from 'node:process'

import { Argument, InvalidArgumentError, Option } from 'commander'

import type { ReachedConsole } from '../cluster/console-calls.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import { reachLocalConsole, secretOutcome } from './consoles.ts'
import { untilTold } from './interruptible.ts'
import { clusterNameOption, hostsOnly, nodeOption, refuseNodesHere, verb } from './verb.ts'

const LINK_MINUTES = 5
const LEAST_PASSWORD_CHARS = 8

export const ui = verb<{ readonly node?: number; readonly localPort?: number }>({
  name: 'ui',
  summary: 'open the web UI of the cluster',
  description:
    'Prints a link that logs you in to the web UI as an administrator. The link works once.\n\n' +
    'For hosts, the command opens a tunnel through SSH and runs until you press Ctrl+C. If a node dies, the tunnel moves to another.',
  options: [
    hostsOnly(nodeOption("use only this node's console")),
    hostsOnly(
      new Option('--local-port <port>', "the tunnel's port on this machine (default: a free one)").argParser(
        parsePort,
      ),
    ),
  ],
  async hosts({ target, progress, json = false }, { node, localPort = 0 }) {
    const [{ consoleFinder }, { openTunnel }] = await Promise.all([
      import('../cluster/find-console.ts'),
      import('../cluster/tunnel.ts'),
    ])
    const tell = (line: string): void => void process.stderr.write(`${line}\n`)
    const tunnel = await progress.step('connect', () =>
      openTunnel(consoleFinder(target, node), { port: localPort, tell }),
    )
    const { current, port } = tunnel
    const url = `${current.url.protocol}//127.0.0.1:${port}${current.url.pathname}`
    const link = linkTo(url, current)
    const lines = [
      `The web UI of ${target.inventory.cluster}, from ${current.name}:\n\n  ${link}\n`,
      ...(url.startsWith('https:')
        ? ['Your browser will warn that the certificate is not for 127.0.0.1. SSH protects this connection.']
        : []),
      `The link works once, within ${LINK_MINUTES} minutes. Ctrl+C closes the tunnel.`,
    ]
    try {
      await untilTold(process.stdout, async (signal) => {
        process.stdout.write(
          `${json ? JSON.stringify({ ok: true, url, link, node: current.node }) : lines.join('\n')}\n`,
        )
        await once(signal, 'abort')
      })
    } finally {
      await tunnel.close()
    }
    return { exitCode: EXIT_CODES.done, text: '', json: null }
  },
  async local(place, options) {
    refuseNodesHere(options)
    const reached = await reachLocalConsole(place)
    const [url, link] = [reached.url.href, linkTo(reached.url.href, reached)]
    return {
      exitCode: EXIT_CODES.done,
      text: `The web UI of the local cluster:\n\n  ${link}\n\nThe link works once, within ${LINK_MINUTES} minutes.`,
      json: { ok: true, url, link },
    }
  },
})

export const uiPassword = verb({
  name: 'ui-password',
  summary: 'set the password of a web UI account',
  description:
    'Asks for the password of an account in ui.accounts, or reads it from standard input. The hosts keep only its hash. ' +
    'The sessions of the account end.\n\nOn a secure cluster an account is a Kafka user, and reset-password sets its password.',
  arguments: [new Argument('<account>', 'the name in ui.accounts')],
  options: [clusterNameOption()],
  async hosts({ target, ...options }, _, [account = '']) {
    const accounts = Object.keys(target.clusterFile?.ui?.accounts ?? {})
    if (!accounts.includes(account)) {
      throw new ProvisionError(
        `there is no account ${account}. ${accounts.length === 0 ? '' : `The accounts are ${accounts.join(', ')}. `}` +
          `To add it, write in cluster.yaml: ui: { accounts: { ${account}: viewer } }`,
      )
    }
    const [{ setAccountPassword }, { readSecret }] = await Promise.all([
      import('../apply/service-secret.ts'),
      import('../operator/secret-input.ts'),
    ])
    const password = await readSecret(`the password of ${account}`, true)
    if (password.length < LEAST_PASSWORD_CHARS)
      throw new UsageError(
        `a password needs at least ${LEAST_PASSWORD_CHARS} characters. Nothing was changed.`,
      )
    return secretOutcome(
      `the password of ${account}`,
      await setAccountPassword(target, options, account, password),
    )
  },
  local: { instead: 'the web UI has no accounts. To open it: npm run provision -- ui' },
})

export const ssoSecret = verb({
  name: 'sso-secret',
  summary: 'set the client secret for single sign-on to the web UI',
  description:
    'Asks for the secret of the client that oauth names under ui, or reads it from standard input. The consoles restart with it, and no broker does.',
  options: [clusterNameOption()],
  async hosts({ target, ...options }) {
    const [{ signOnOf }, { setSecret }, { secretName }, { readSecret }] = await Promise.all([
      import('../cluster-file/oauth.ts'),
      import('../apply/service-secret.ts'),
      import('../secrets/service-secrets.ts'),
      import('../operator/secret-input.ts'),
    ])
    const clientId = signOnOf(target.clusterFile ?? {})?.clientId
    if (clientId === undefined)
      throw new ProvisionError(
        'cluster.yaml has no single sign-on. First give an entry of oauth the key ui (docs/security/single-sign-on.md)',
      )
    const what = `the secret of the client ${clientId}`
    const secret = (await readSecret(what)).trim()
    if (secret === '') throw new UsageError(`${what} is empty. Nothing was changed.`)
    const name = secretName('clientSecrets', clientId)
    return secretOutcome(
      what,
      await setSecret(target, options, 'sso-secret', name, secret),
      'If the client is new, run apply.',
    )
  },
  local: { instead: 'the web UI has no single sign-on. To open it: npm run provision -- ui' },
})

function linkTo(url: string, reached: ReachedConsole): string {
  return `${url}#link=${reached.token('link', LINK_MINUTES * 60_000)}`
}

function parsePort(text: string): number {
  if (/^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65_535) return Number(text)
  throw new InvalidArgumentError('A port is a whole number from 1 to 65535.')
}
