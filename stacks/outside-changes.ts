/**
 * Reads from a plan what others have attached to a cluster's resources: the tags that the apply must leave alone, and what
 * Terraform cannot keep (docs/design/aws.md).
 */
import { isDeepStrictEqual } from 'node:util'
import { nodeOf, regionOf, type Attributes, type Plan, type ResourceChange } from './plan-guard.ts'

/** Terraform's variable with the names of tags that the provider ignores. */
export const FOREIGN_TAGS = 'foreign_tags'
/** The name of the record with the tags that the stack gives to all resources. */
export const OWN_TAGS = 'own_tags'

const TAG_PATH = /^(root_block_device\.0\.)?tags(_all)?\.(.*)$/s
const LONGEST_SHOWN_VALUE = 100

/** Escapes `${…}` and `%{…}`. Terraform would evaluate them, with functions that can read files of this machine. */
export function literally(text: string): string {
  return text.replaceAll(/[$%](?=\{)/g, '$&$&')
}

/** The names of tags that the resources have, and that neither this deploy nor the last one has set. */
export function foreignTags({ resource_changes: changes = [] }: Plan): string[] {
  const record = changes.find(({ address }) => address === `terraform_data.${OWN_TAGS}`)?.change
  const own = new Set([
    ...[record?.before, record?.after].flatMap((one) => one?.input?.names ?? []),
    ...changes.flatMap(({ change: { after } }) => tagsOf(after).concat(Object.keys(after?.tags_all ?? {}))),
  ])
  const present = new Set(changes.flatMap(({ change }) => tagsOf(change.before)))
  return [...present.difference(own)].toSorted()
}

/** The argument with which Terraform leaves these tags alone. */
export function keeping(tags: readonly string[]): string {
  return `-var=${FOREIGN_TAGS}=${literally(JSON.stringify(tags))}`
}

export function outsideWarnings(plan: Plan): string[] {
  const { resource_changes: changes = [] } = plan
  const kept = foreignTags(plan)
  const undone = changes.flatMap((one) => undoneIn(one, plan, kept))
  const group = changes.find((one) => one.type === 'aws_security_group' && nodeOf(one) === 'firewall')
  const groupId = group?.change.before?.id
  const vpcId = group?.change.before?.vpc_id
  const all = [
    'This deploy undoes changes that were made outside of cluster.yaml:',
    ...undone.map((line) => `  - ${line}`),
    '  To keep one, put it into cluster.yaml if that has a key for it. Otherwise make it again after the deploy.',
  ]
  return [
    ...(undone.length === 0 ? [] : [all.join('\n')]),
    ...changes.flatMap((one) => {
      if (one.type === 'aws_route53_zone') return ofZone(one, vpcId)
      return one.type === 'aws_instance' && groupId !== undefined ? ofMachine(one, groupId, kept) : []
    }),
  ]
}

function tagsOf(resource: Attributes | null | undefined): string[] {
  return Object.keys({ ...resource?.tags, ...resource?.root_block_device?.[0]?.tags })
}

/** Describes each value that has changed since the last deploy, and that the plan overwrites. */
function undoneIn({ address, change }: ResourceChange, plan: Plan, kept: readonly string[]): string[] {
  const drift = plan.resource_drift?.find((one) => one.address === address)
  if (drift === undefined || !change.actions.includes('update')) return []
  const [stored, present, planned] = [
    leavesOf(drift.change.before),
    leavesOf(change.before),
    leavesOf(change.after),
  ]
  const differs = (other: typeof present, key: string): boolean =>
    !isDeepStrictEqual(present.get(key), other.get(key))
  return [...present].flatMap(([key, value]) => {
    const [, root = '', isAll, tag] = TAG_PATH.exec(key) ?? []
    if (tag !== undefined && (isAll || kept.includes(tag))) return []
    // A plan leaves out what it does not know yet.
    if (!Object.hasOwn(change.after!, key.split('.')[0]!) || !differs(planned, key)) return []
    // A tag that has left aws.tags shows up in `tags`, although nobody has touched it.
    if (!differs(stored, tag === undefined ? key : `${root}tags_all.${tag}`)) return []
    const what = tag === undefined ? key : `the ${root && "root volume's "}tag ${tag}`
    const shown = JSON.stringify(value)
    return `${address}: ${what} ${shown.length > LONGEST_SHOWN_VALUE ? 'was changed' : `is ${shown}`}`
  })
}

/** The values by their paths, such as "root_block_device.0.volume_size". A list of plain values is one value. */
function leavesOf(value: unknown, key = '', leaves = new Map<string, unknown>()): Map<string, unknown> {
  if (value === null || value === undefined) return leaves
  if (typeof value !== 'object' || (Array.isArray(value) && typeof value[0] === 'string'))
    return leaves.set(key, value)
  for (const [name, inner] of Object.entries(value))
    leavesOf(inner, key === '' ? name : `${key}.${name}`, leaves)
  return leaves
}

function ofZone({ change: { actions, before } }: ResourceChange, ownVpc: string | undefined): string[] {
  const others = (before?.vpc ?? []).map(({ vpc_id: id }) => id).filter((id) => id !== ownVpc)
  if (others.length === 0 || !actions.includes('delete')) return []
  return [
    `This deploy deletes the zone ${before!.name}, and with it the associations with ${others.join(', ')}. ` +
      'Clients there cannot resolve the names in a new zone until you associate it again (docs/company-accounts.md).',
  ]
}

/** Terraform leaves the groups of an existing machine alone, and gives a new machine only the cluster's group. */
function ofMachine(machine: ResourceChange, groupId: string, kept: readonly string[]): string[] {
  const { actions, before } = machine.change
  const groups = before?.vpc_security_group_ids
  if (groups === undefined) return []
  if (!actions.includes('delete')) {
    if (groups.includes(groupId)) return []
    return [
      `Somebody has taken the cluster's security group from ${nodeOf(machine)}, and a deploy does not put it back. To do that: ` +
        `aws ec2 modify-instance-attribute --region ${regionOf(before!)} --instance-id ${before!.id} --groups ${[groupId, ...groups].join(' ')}`,
    ]
  }
  const lost = [
    ...groups.filter((id) => id !== groupId).map((id) => `the security group ${id}`),
    ...tagsOf(before)
      .filter((name) => kept.includes(name))
      .map((name) => `the tag ${name}`),
  ]
  if (lost.length === 0 || !actions.includes('create')) return []
  return [
    `The new machine of ${nodeOf(machine)} does not get what others have attached to the present one: ${lost.join(', ')}. ` +
      'Attach these again after the deploy.',
  ]
}
