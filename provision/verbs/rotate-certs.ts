/** `rotate-certs` gives the quorum and the brokers new certificates, one node at a time. */
import { Option } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import { clusterNameOption, verb, withoutOption } from './verb.ts'
import type { Rotated, RotationRequest } from '../apply/rotate-hosts.ts'

type Flags = RotationRequest & { readonly repair?: true }

const WAITS_FOR_CLIENTS =
  'The hosts trust the new CA, but the brokers still show their old certificates. Clients must learn the new CA first.'
const USERS_NEED_CERTIFICATES =
  'Each user with login: certificate now needs a new certificate: npm run provision -- connect USER'

export const rotateCerts = verb<Flags>({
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
    new Option('--clients-ready', 'finish --new-ca on a secure cluster: all clients trust the new CA'),
    new Option(
      '--new-users-ca',
      "replace only the users' CA; all certificates of users stop working",
    ).conflicts(['newCa', 'clientsReady']),
    new Option(
      '--repair',
      'only replace certificate files that are missing or unusable, on the hosts that can be reached',
    ).conflicts(['newCa', 'clientsReady', 'newUsersCa']),
    withoutOption(),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, request) {
    const { rotateCertificatesOfHosts } = await import('../apply/rotate-hosts.ts')
    const { repairCertificatesOfHosts } = await import('../recovery/repair-certificates.ts')
    const rotated = await (request.repair === true ? repairCertificatesOfHosts : rotateCertificatesOfHosts)(
      target,
      options,
      request,
    )
    const { changes, end, lost } = rotated
    return {
      exitCode: EXIT_CODES.done,
      text: [
        ...changes.map(({ node, what }) => `  node ${node}: ${what}`),
        ...whatNext(rotated, request, options.without ?? []),
      ].join('\n'),
      json: {
        ok: true,
        changes,
        changed: changes.length,
        waitsForClients: end === 'waits for clients',
        lost,
      },
    }
  },
  local: { instead: 'npm run provision renews its certificates, if it has any' },
})

function whatNext({ changes, end, lost }: Rotated, request: Flags, without: readonly number[]): string[] {
  const nodes = [
    ...lost.map(
      (id) =>
        `Node ${id} has no quorum data. If it is new, use add-node. Otherwise: npm run provision -- replace-node --node ${id}`,
    ),
    ...without.map(
      (id) =>
        `If node ${id} comes back with its disks: npm run provision -- rotate-certs --repair. ` +
        `For an empty machine in its place: npm run provision -- replace-node --node ${id}`,
    ),
  ]
  if (request.repair === true) {
    const did =
      changes.length === 0
        ? 'No certificate file needs a repair.'
        : 'If a service is down: npm run provision -- start'
    return [did, ...nodes]
  }
  if (request.newUsersCa === true) return [USERS_NEED_CERTIFICATES, ...nodes]
  if (end === 'done') return nodes
  const steps = [
    'Give each client its new snippet, which has both CAs: npm run provision -- connect USER',
    ...nodes,
    'Then finish: npm run provision -- rotate-certs --clients-ready',
  ]
  return [
    WAITS_FOR_CLIENTS,
    ...steps.map((step, index) => `  ${index + 1}. ${step}`),
    'Until then, a node that you add, replace or move gets a certificate of the new CA.',
  ]
}
