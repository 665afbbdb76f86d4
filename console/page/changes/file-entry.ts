/** Turns the ACLs of a user into the user's entry in cluster.yaml. It is the reverse of provision/users/rights.ts. */
import { streamsRights } from '../../../common/security/streams-rights.ts'
import type { Rule } from '../../api/access.ts'

const LISTS = new Map([
  ['write Topic', 'write'],
  ['read Topic', 'read'],
  ['read Group', 'groups'],
  ['write TransactionalId', 'transactions'],
  ['create Topic', 'create'],
  ['delete Topic', 'delete'],
  ['alter Topic', 'alter'],
  ['describeConfigs Topic', 'describeConfigs'],
  ['alterConfigs Topic', 'alterConfigs'],
])

/** Null if the file cannot say what these rules allow. The file has no say in rules that deny. */
export function fileEntryOf(user: string, rules: readonly Rule[]): string | null {
  const allowed = rules.filter(({ permission }) => permission === 'allow')
  const entry = (fields: string): string => `users:\n  ${scalar(user)}: {${fields && ` ${fields} `}}`
  const whole = allowed.filter(
    ({ operation, resourceName }) => operation === 'all' && ['*', 'kafka-cluster'].includes(resourceName),
  )
  if (new Set(whole.map(({ resourceType }) => resourceType)).size === 6) return entry('admin: true')
  const lists = new Map([...LISTS.values()].map((list) => [list, new Set<string>()]))
  const applications = applicationsIn(allowed)
  lists.set('streams', new Set([...applications.keys()].map(scalar)))
  const ofApplications = new Set([...applications.values()].flat())
  const others = allowed.filter(
    (rule) => !ofApplications.has(rule) && !(applications.size > 0 && describesInput(rule, allowed)),
  )
  for (const { operation, resourceType, resourceName, patternType, host } of others) {
    const list = lists.get(LISTS.get(`${operation} ${resourceType}`) ?? '')
    if (list === undefined || host !== '*' || (patternType === 'literal' && /.\*$/s.test(resourceName)))
      return null
    list.add(scalar(patternType === 'prefixed' ? `${resourceName}*` : resourceName))
  }
  // Without `groups`, a reader would get the group that has the user's name.
  const fields = [...lists].filter(
    ([list, { size }]) => size > 0 || (list === 'groups' && lists.get('read')!.size > 0),
  )
  return entry(fields.map(([list, names]) => `${list}: [${[...names].join(', ')}]`).join(', '))
}

/** `streams` includes DescribeConfigs on the topics in `read`. */
function describesInput(rule: Rule, rules: readonly Rule[]): boolean {
  if (rule.operation !== 'describeConfigs' || rule.resourceType !== 'Topic') return false
  return rules.some((one) => keyOf(one) === keyOf({ ...rule, operation: 'read' }))
}

function keyOf(rule: Pick<Rule, 'operation' | 'resourceType' | 'patternType' | 'resourceName'>): string {
  return `${rule.operation} ${rule.resourceType} ${rule.patternType} ${rule.resourceName}`
}

/** The Streams applications that have all their rights, each with its rules. */
function applicationsIn(rules: readonly Rule[]): Map<string, Rule[]> {
  const byKey = new Map(rules.filter(({ host }) => host === '*').map((rule) => [keyOf(rule), rule]))
  const applications = new Map<string, Rule[]>()
  for (const { resourceName: id } of rules) {
    const found = streamsRights(id).map((right) => byKey.get(keyOf(right)))
    if (/^[\w.-]+$/.test(id) && found.every((rule) => rule !== undefined)) applications.set(id, found)
  }
  return applications
}

function scalar(text: string): string {
  return /^[a-z][\w.-]*$/i.test(text) && !/^(true|false|null)$/i.test(text) ? text : JSON.stringify(text)
}
