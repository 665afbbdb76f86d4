/** Faults of certificates, keys and logins. */
import { encodeConfigs } from '../../../../broker/metadata/json-values.ts'
import { BROKER_UNIT, CERTIFICATE_FILES } from '../../../../provision/commands/host-layout.ts'
import { NOW_MS, facts, host, node, viewOf } from '../../../support/cluster-facts.ts'
import { said, ended, secure, logged, type Case } from './clusters.ts'

const DAY_MS = 86_400_000
const OPENED = { '/config/brokers/2': encodeConfigs(new Map([['security.optional.listeners', 'CLIENTS']])) }

export const SECURITY_CASES: readonly Case[] = [
  [
    'certificate-missing',
    facts(host({ access: { unreadable: [], missing: [CERTIFICATE_FILES.trust], readOnly: [] } })),
    { severity: 'warning', command: 'npm run provision -- rotate-certs --repair' },
  ],
  [
    'certificate-missing',
    ended(BROKER_UNIT, `broker cannot start: ${CERTIFICATE_FILES[BROKER_UNIT]} cannot be read: ENOENT`),
    { severity: 'critical', command: expect.stringMatching(/--repair && .* start --node 2$/) as string },
  ],
  [
    'security-not-enforced',
    facts(undefined, { wantedSecurity: 'required' }),
    {
      severity: 'critical',
      problem: 'cluster.yaml says security: required, but it is none on nodes 1, 2 and 3',
      command: 'npm run provision -- secure && npm run provision -- secure --require',
    },
  ],
  [
    'security-not-enforced',
    facts(undefined, { wantedSecurity: 'optional' }),
    { severity: 'critical', command: 'npm run provision -- secure' },
  ],
  [
    'security-not-enforced',
    { ...secure({}, {}, viewOf({ entries: OPENED })), wantedSecurity: 'required' },
    { severity: 'critical', command: 'npm run provision -- secure --require' },
  ],
  [
    'clock-apart',
    facts(host({ clock: { clockOffsetMs: 9_000, clockErrorMs: 1 } })),
    { node: null, severity: 'warning' },
  ],
  [
    'certificate-expires',
    facts(host({ certificates: [{ use: 'the broker', path: '/x.pem', expiresMs: NOW_MS + 10 * DAY_MS }] })),
    { severity: 'warning', problem: 'the certificate of the broker on node 2 (/x.pem) expires in 10 days' },
  ],
  [
    'authority-expires',
    facts(
      host({
        certificates: [
          {
            use: 'the CA',
            path: CERTIFICATE_FILES.trust,
            expiresMs: NOW_MS + 10 * DAY_MS,
            isAuthority: true,
          },
        ],
      }),
    ),
    { severity: 'warning', command: 'npm run provision -- rotate-certs --new-ca' },
  ],
  [
    'kafka-is-root',
    facts(host({ vitals: { ...host().vitals, kafkaIsRoot: true } })),
    {
      node: null,
      severity: 'notice',
      problem: 'the user kafka can become root without a password on node 2',
    },
  ],
  [
    'open-to-internet',
    facts(undefined, { nodes: [{ ...node(1, host()), internet: ['8.8.8.8'] }] }),
    { node: null, severity: 'notice', problem: expect.stringContaining('8.8.8.8') as string },
  ],
  [
    'authority-change-unfinished',
    facts(
      host({
        certificates: [1, 2].map(() => ({
          use: 'the CA',
          path: CERTIFICATE_FILES.trust,
          expiresMs: Infinity,
        })),
      }),
    ),
    { severity: 'notice', problem: 'an old and a new CA are trusted on node 2' },
  ],
  [
    'clock-jumped',
    said(BROKER_UNIT, '{"msg":"the clock has jumped ahead, or the machine was off: records …"}'),
    { severity: 'notice' },
  ],
  [
    'security-not-enforced',
    secure({}, {}, viewOf({ entries: OPENED })),
    { severity: 'warning', problem: 'security should be required, but is optional on node 2' },
  ],
  [
    'security-unfinished',
    facts(host({ security: { ...host().security, mode: 'optional' } })),
    { severity: 'notice', problem: 'security should be optional, but is none on nodes 1 and 3' },
  ],
  [
    'keystore-unreadable',
    ended(BROKER_UNIT, 'broker cannot start: ssl.keystore.location=/a.jks cannot be used: permission denied'),
    { severity: 'critical' },
  ],
  [
    'topic-key-missing',
    facts(host({ keyFiles: new Map() }), {
      view: viewOf({
        partitions: [{ leader: 1, isr: [1, 2, 3] }],
        entries: { '/config/topics/orders': encodeConfigs(new Map([['encryption.key', 'pii']])) },
      }),
    }),
    {
      severity: 'critical',
      problem: 'node 2 cannot use the master key pii of the topic orders: the file pii.key does not exist',
      command: 'npm run provision -- master-key pii',
    },
  ],
  [
    'certificate-other-address',
    logged({
      part: 'tls',
      listener: 'A',
      address: 'b',
      msg: 'the certificate does not name the advertised address; …',
    }),
    { problem: 'the certificate of listener A on node 2 is not for b' },
  ],
  [
    'oauth-keys-unreachable',
    said(BROKER_UNIT, '{"msg":"cannot fetch the keys at sasl.oauthbearer.jwks.endpoint.url"}'),
    {},
  ],
]
