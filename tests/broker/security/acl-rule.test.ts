import type { Acl, Operation } from '../../../common/protocol/acl-codes.ts'
import { aclKey } from '../../../broker/metadata/security-keys.ts'
import { AclRule, decide, type Question } from '../../../broker/security/acl-rule.ts'
import { acl } from '../../support/security-tree.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { isSoak } from '../../support/soak.ts'

const ALICE: Question = { user: 'alice', host: '10.0.0.1', operation: 'read', type: 'Topic', name: 'orders' }

test.each<[string[], Operation, boolean]>([
  [[], 'read', false],
  [['allow alice read Topic:orders'], 'read', true],
  [['allow alice read Topic:orders'], 'write', false],
  [['allow alice read Group:orders'], 'read', false],
  [['allow alice read Topic:order'], 'read', false],
  [['allow Alice read Topic:orders'], 'read', false],
  [['allow al* read Topic:orders'], 'read', false],
  [['allow * read Topic:orders'], 'read', true],
  [['allow alice read Topic:*'], 'read', true],
  [['allow alice read Topic:**'], 'read', false],
  [['allow alice read Topic:o*'], 'read', true],
  [['allow alice read Topic:orders*'], 'read', true],
  [['allow alice read Topic:orders-*'], 'read', false],
  [['allow alice all Topic:orders'], 'alterConfigs', true],
  [['allow alice read Topic:orders', 'deny * all Topic:*'], 'read', false],
  [['allow alice all Topic:*', 'deny alice read Topic:or*'], 'read', false],
  [['allow alice all Topic:*', 'deny alice read Topic:orders 10.0.0.2'], 'read', true],
  [['allow alice read Topic:orders'], 'describe', true],
  [['allow alice write Topic:orders'], 'describe', true],
  [['allow alice delete Topic:orders'], 'describe', true],
  [['allow alice alter Topic:orders'], 'describe', true],
  [['allow alice create Topic:orders'], 'describe', false],
  [['allow alice alterConfigs Topic:orders'], 'describe', false],
  [['allow alice alterConfigs Topic:orders'], 'describeConfigs', true],
  [['allow alice read Topic:orders', 'deny alice read Topic:orders'], 'describe', true],
  [['allow alice read Topic:orders', 'deny alice describe Topic:orders'], 'describe', false],
  [['allow alice read Topic:orders', 'deny alice describe Topic:orders'], 'read', true],
])('with %j, may alice %s orders: %s', (lines, operation, allowed) => {
  expect(decide(lines.map(acl), { ...ALICE, operation }).allowed).toBe(allowed)
})

test.each([
  ['10.0.0.1', '10.0.0.1', true],
  ['10.0.0.1', '10.0.0.11', false],
  ['10.0.0.0/8', '10.0.0.1', false],
  ['localhost', '127.0.0.1', false],
  ['0:0:0:0:0:0:0:1', '::1', true],
  ['2001:0DB8:0:0:0:0:0:A', '2001:db8::a', true],
  ['2001:db8::a', '2001:db8::b', false],
  ['fe80:0:0:0:0:0:0:1%2', 'fe80::1%eth0', true],
  ['::ffff:a00:1', '10.0.0.1', true],
  ['not:an:address', '::1', false],
])('an ACL for the host %s applies to a client at %s: %s', (ofAcl, host, allowed) => {
  expect(decide([acl(`allow alice read Topic:orders ${ofAcl}`)], { ...ALICE, host }).allowed).toBe(allowed)
})

test('names what has decided', () => {
  const [allow, deny] = [acl('allow alice all Topic:orders'), acl('deny * read Topic:o*')]
  const open = { allowIfNoAcl: true }
  expect(decide([allow, deny], ALICE)).toEqual({ allowed: false, reason: 'acl', acl: deny })
  expect(decide([deny, allow], { ...ALICE, operation: 'write' })).toEqual({
    allowed: true,
    reason: 'acl',
    acl: allow,
  })
  expect(decide([deny], ALICE, { superUsers: new Set(['User:alice']) })).toEqual({
    allowed: true,
    reason: 'super user',
  })
  expect(decide([acl('allow bob write Topic:p*')], ALICE, open)).toEqual({
    allowed: true,
    reason: 'no acl on the resource',
  })
  expect(decide([acl('allow bob write Topic:o*')], ALICE, open)).toEqual({
    allowed: false,
    reason: 'no acl allows it',
  })
})

test.each<[string[], boolean]>([
  [[], false],
  [['allow alice write Topic:a'], true],
  [['allow * all Topic:a*'], true],
  [['allow alice read Topic:*', 'allow alice write Group:a', 'allow bob write Topic:a'], false],
  [['allow alice write Topic:a 10.0.0.2'], false],
  [['allow alice write Topic:a', 'deny * all Topic:a'], false],
  [['allow alice write Topic:a', 'allow alice write Topic:b', 'deny alice write Topic:a'], true],
  [['allow alice write Topic:ab*', 'deny alice write Topic:a*'], false],
  [['allow alice write Topic:a*', 'deny alice write Topic:ab*'], true],
  [['allow alice write Topic:a*', 'deny alice write Topic:a'], true],
  [['allow alice write Topic:*', 'deny alice write Topic:hard*'], true],
  [['allow alice write Topic:*', 'allow alice write Topic:a*', 'deny alice write Topic:*'], false],
])('with %j, may alice write to any topic: %s', (lines, allowed) => {
  const rule = new AclRule({})
  for (const line of lines) rule.add(acl(line))
  expect(rule.allowsAny(ALICE, 'write', 'Topic')).toBe(allowed)
})

/** The rule word for word, without an index. */
function slowly(
  acls: readonly Acl[],
  { user, host, operation, type, name }: Question,
  allowIfNoAcl: boolean,
): boolean {
  const ofResource = acls.filter(
    ({ resourceType, patternType, resourceName }) =>
      resourceType === type &&
      (patternType === 'prefixed' ? name.startsWith(resourceName) : [name, '*'].includes(resourceName)),
  )
  const applying = ofResource.filter(
    (one) => [`User:${user}`, 'User:*'].includes(one.principal) && [host, '*'].includes(one.host),
  )
  const says = (permission: string, ...operations: string[]): boolean =>
    applying.some((one) => one.permission === permission && operations.includes(one.operation))
  if (says('deny', operation, 'all')) return false
  if (says('allow', operation, 'all')) return true
  if (operation === 'describe' && says('allow', 'read', 'write', 'delete', 'alter')) return true
  if (operation === 'describeConfigs' && says('allow', 'alterConfigs')) return true
  return allowIfNoAcl && ofResource.length === 0
}

const OPERATIONS = ['read', 'write', 'alter', 'describe', 'alterConfigs', 'describeConfigs'] as const
const PATTERNS = ['*', 'a', 'ab', 'abc', 'b', 'a*', 'ab*', 'abc*', 'b*']
/** Has a name for each combination of patterns that can cover one name. */
const NAMES = ['a', 'ab', 'abc', 'b', 'az', 'abz', 'abcz', 'bz', 'z']

test.each([false, true])(
  'agrees with the literal rule while random ACLs come and go (open: %s)',
  (allowIfNoAcl) => {
    const random = randomFrom(19)
    const pick = <T>(...items: readonly T[]): T => items[Math.floor(random() * items.length)]!
    const rule = new AclRule({ allowIfNoAcl })
    let acls: Acl[] = []
    const seen = new Set<string>()
    for (let step = 0; step < (isSoak ? 20_000 : 1_000); step += 1) {
      const who = `${pick('allow', 'allow', 'deny')} ${pick('alice', 'bob', '*')}`
      const next = acl(
        `${who} ${pick('all', ...OPERATIONS)} ${pick('Topic', 'Group')}:${pick(...PATTERNS)} ${pick('*', '*', '10.0.0.1', '10.0.0.2')}`,
      )
      if (random() < 0.6) {
        rule.add(next)
        acls.push(next)
      } else {
        rule.removeResource(acls.filter((one) => aclKey(one) === aclKey(next)))
        acls = acls.filter((one) => aclKey(one) !== aclKey(next))
      }
      const present = acls
      const questions = NAMES.map((name) => ({ ...ALICE, name, operation: pick(...OPERATIONS) }))
      const each = questions.map((question) => slowly(present, question, allowIfNoAcl))
      const any = NAMES.some((name) => slowly(present, { ...ALICE, name, operation: 'write' }, allowIfNoAcl))
      const answers = [
        ...questions.map((question) => rule.decide(question).allowed),
        rule.allowsAny(ALICE, 'write', 'Topic'),
      ]
      expect(`${step}: ${answers.join()}`).toBe(`${step}: ${[...each, any].join()}`)
      seen.add(`${each[0]} ${any}`)
    }
    expect(seen.size).toBe(4)
  },
)
