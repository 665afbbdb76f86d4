/** `rotate-certs` gives the quorum and the brokers new certificates, one node at a time. */
import { Option } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import { clusterNameOption, verb } from './verb.ts'
import type { RotationWish } from '../apply/rotate-hosts.ts'

const WAITS_FOR_CLIENTS = `The hosts trust the new authority, but the brokers still show their old certificates. Clients must learn the new authority first.
  1. Give each client its new snippet, which has both authorities: npm run provision -- connect USER
  2. Then finish: npm run provision -- rotate-certs --clients-ready
Until then, a node that you add, replace or move gets a certificate of the new authority.`
const USERS_NEED_CERTIFICATES =
  'Each user with login: certificate now needs a new certificate: npm run provision -- connect USER'

export const rotateCerts = verb<RotationWish>({
  name: 'rotate-certs',
  summary: 'renew the certificates of the quorum and the brokers',
  description:
    'Gives the quorum and the brokers new certificates for 825 days, one node at a time, without a restart.',
  options: [
    new Option(
      '--new-ca',
      'also create a new certificate authority, if the key of the current one is lost or known to others; ' +
        'restarts each member of the quorum twice, one at a time',
    ),
    new Option('--clients-ready', 'finish --new-ca on a secure cluster: all clients trust the new authority'),
    new Option(
      '--new-users-ca',
      "replace only the users' authority; all certificates of users stop working",
    ).conflicts(['newCa', 'clientsReady']),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, wish) {
    const { rotateCertificatesOfHosts } = await import('../apply/rotate-hosts.ts')
    const { changes, end } = await rotateCertificatesOfHosts(target, options, wish)
    const waitsForClients = end === 'waits for clients'
    return {
      exitCode: EXIT_CODES.done,
      text: [
        ...changes.map(({ node, what }) => `  node ${node}: ${what}`),
        ...(waitsForClients ? [WAITS_FOR_CLIENTS] : []),
        ...(wish.newUsersCa === true ? [USERS_NEED_CERTIFICATES] : []),
      ].join('\n'),
      json: { ok: true, changes, changed: changes.length, waitsForClients },
    }
  },
  local: { instead: 'npm run provision renews its certificates, if it has any' },
})
