/** A super user manages ACLs, SCRAM credentials and delegation tokens. */
import { RESOURCE_CODES } from '../../../common/protocol/acl-codes.ts'
import { type Area, by, untilItShows } from '../case.ts'
import { ADMIN } from '../logins.ts'
import {
  allow,
  alterCredentials,
  ANY,
  createAcls,
  createToken,
  credential,
  deleteAcls,
  deny,
  describeAcls,
  describeCredentials,
  describeTokens,
  expireToken,
  type Filter,
  MECHANISM,
  PATTERN,
  principal,
  renewToken,
  type Rule,
} from './security-requests.ts'

const HOUR_MS = 3_600_000
const RULE = allow('bea', 'read', 'Topic', 'orders')

const ODD_RULES: Readonly<Record<string, Partial<Rule>>> = {
  'an empty name': { resourceName: '' },
  'the wrong code ANY as resource type': { resourceType: ANY },
  'the wrong code ANY as pattern type': { resourcePatternType: ANY },
  'the wrong code MATCH as pattern type': { resourcePatternType: PATTERN.match },
  'the wrong code ANY as operation': { operation: ANY },
  'the wrong code ANY as permission': { permissionType: ANY },
  'an unknown operation': { operation: 99 },
  'the wrong code 0 as resource type': { resourceType: 0 },
  'another name for the cluster': { resourceType: RESOURCE_CODES.Cluster },
  'a principal without a type': { principal: 'bea' },
  'a principal of another type': { principal: 'Team:sales' },
  'a host that is no address': { host: 'example.invalid' },
  'a slash in its name': { resourceName: 'a/b %' },
}

const FILTERS: Readonly<Record<string, Partial<Filter>>> = {
  'of one user': {},
  'of one name': { resourceNameFilter: 'pay-' },
  'of a literal name': { resourceNameFilter: 'pay-in', patternTypeFilter: PATTERN.literal },
  'with prefixes': { patternTypeFilter: PATTERN.prefixed },
  'that match a name': { resourceNameFilter: 'pay-in', patternTypeFilter: PATTERN.match },
  'that match any name': { patternTypeFilter: PATTERN.match },
  'of groups': { resourceTypeFilter: RESOURCE_CODES.Group },
  'of one host': { hostFilter: '192.0.2.1' },
  'of one operation': { operation: RULE.operation },
  'that allow': { permissionType: RULE.permissionType },
  'with the wrong code 0 as operation': { operation: 0 },
}

export const security: Area = {
  name: 'security',
  topics: {},
  prepare: [
    createAcls([
      allow('ada', 'read', 'Topic', 'pay-in'),
      allow('ada', 'all', 'Topic', 'pay-*'),
      allow('ada', 'describe', 'Topic', '*'),
      { ...deny('ada', 'read', 'Group', 'pay-in'), host: '192.0.2.1' },
    ]),
    untilItShows('192.0.2.1', describeAcls({ principalFilter: 'User:ada' })),
  ],
  cases: {
    ...Object.fromEntries(
      Object.entries(FILTERS).map(([name, filter]) => [
        `ACLs ${name}`,
        describeAcls({ principalFilter: 'User:ada', ...filter }),
      ]),
    ),
    ...Object.fromEntries(
      Object.entries(ODD_RULES).map(([name, odd]) => [
        `an ACL with ${name}`,
        createAcls([RULE, { ...RULE, ...odd }]),
      ]),
    ),
    'ACLs in version 1': [createAcls([RULE], 1), describeAcls({ principalFilter: 'User:ada' }, 1)],
    'no ACLs': [createAcls([]), deleteAcls()],
    'the same ACL again': [
      createAcls([allow('cem', 'read', 'Topic', 'a')]),
      createAcls([allow('cem', 'read', 'Topic', 'a')]),
      deleteAcls({ principalFilter: 'User:cem' }),
      deleteAcls({ principalFilter: 'User:cem' }),
    ],
    'two filters delete one ACL': deleteAcls(
      { principalFilter: 'User:ada', ...FILTERS['that match a name'] },
      { principalFilter: 'User:ada', ...FILTERS['of groups'] },
    ),

    'credentials of both mechanisms': [
      alterCredentials([credential('ada')]),
      alterCredentials([credential('ada', { mechanism: MECHANISM.sha512, iterations: 16_384 })]),
      untilItShows('16384', describeCredentials(['ada', 'unknown'])),
      describeCredentials(null),
      describeCredentials([]),
      describeCredentials(['ada', 'ada']),
    ],
    'a credential is deleted twice': [
      alterCredentials([credential('bea')]),
      alterCredentials([], [credential('bea')]),
      alterCredentials([], [credential('bea')]),
    ],
    'wrong credentials': alterCredentials([
      credential(''),
      credential('few', { iterations: 4095 }),
      credential('many', { iterations: 16_385 }),
      credential('mechanism', { mechanism: 0 }),
      credential('right'),
    ]),
    'wrong deletions of credentials': alterCredentials(
      [],
      [credential(''), credential('ada', { mechanism: 9 })],
    ),
    'two changes of one credential': [
      alterCredentials([credential('cem'), credential('cem')]),
      alterCredentials([credential('ada')], [credential('ada')]),
    ],
    'both mechanisms in one request': alterCredentials([
      credential('dan'),
      credential('dan', { mechanism: MECHANISM.sha512 }),
    ]),

    'tokens without a login': [
      createToken(null),
      describeTokens(null),
      renewToken('unknown'),
      expireToken('unknown'),
    ],
    'a token that does not exist': [renewToken('unknown'), expireToken('unknown')].map((step) =>
      by(ADMIN, step),
    ),
    'a token whose renewer is no user': by(
      ADMIN,
      createToken(null, { renewers: [{ principalType: 'Team', principalName: 'sales' }] }),
    ),
    'the life of a token': [
      by('literal', createToken(null, { renewers: [principal('blind')], maxLifetimeMs: 48 * HOUR_MS })),
      by('literal', untilItShows('blind', describeTokens(null))),
      by('literal', describeTokens([])),
      by('blind', describeTokens(['blind'], 1)),
      by('nobody', describeTokens(['literal'])),
      by('blind', renewToken('literal', 2 * HOUR_MS)),
      by('literal', renewToken('literal', 100 * HOUR_MS)),
      by(ADMIN, renewToken('literal')),
      by('blind', expireToken('literal', 100 * HOUR_MS)),
      by('literal', expireToken('literal')),
    ],
    'a token for another user': [
      createToken('ada', { maxLifetimeMs: 1000 * HOUR_MS }),
      untilItShows('ada', describeTokens(['ada'])),
      renewToken('ada'),
      expireToken('ada'),
    ].map((step) => by(ADMIN, step)),
    'a token in version 1': by(ADMIN, createToken(null, {}, 1)),
  },
}
