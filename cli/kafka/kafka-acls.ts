/** kafka-acls: lists, adds and removes ACLs. With `--authorizer-properties`, it prints what Kafka 2.8 printed. */
import { type Acl, type AclFilter, ANY_ACL, filterOf } from '../../common/protocol/acl-codes.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { createAcls, deleteAcls, describeAcls } from '../../client/admin/acls.ts'
import type { Cluster } from '../../client/cluster.ts'
import { wantsJson, namesBrokers } from '../connect.ts'
import { connectToBrokersOrControllers } from '../controllers.ts'
import { callFailureOf, exceptionOf, ToolError, UsageError } from '../failures.ts'
import { Given } from '../options.ts'
import { principalsOf } from '../principals.ts'
import { defineTool, type Terminal } from '../tool.ts'
import { type AclOptions, checkedAction, OPTIONS } from './kafka-acls/options.ts'
import {
  constantOf,
  type Entry,
  patternTypeOf,
  type Resource,
  resourcesOf,
  type Selection,
  selectionsOf,
} from './kafka-acls/selection.ts'

interface Run {
  readonly cluster: Cluster
  readonly given: AclOptions
  readonly terminal: Terminal
  readonly isOld: boolean
}

export const tool = defineTool({
  summary: 'Lists, adds and removes ACLs: the rules that say who may do what.',
  examples: {
    '--bootstrap-server localhost:9092 --list': 'List all ACLs',
    '--bootstrap-server localhost:9092 --add --allow-principal User:alice --producer --topic orders':
      'Let alice write to a topic',
    '--bootstrap-server localhost:9092 --list --topic orders --resource-pattern-type match':
      'List all ACLs that apply to a topic',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const connection = connectionOptionsOf(given)
    const action = checkedAction(given, namesBrokers(connection, terminal))
    if (action === 'add') checkAddition(given)
    const selections = action === 'list' ? [] : selectionsOf(given)
    const cluster = await connectToBrokersOrControllers(connection, terminal)
    const run = { cluster, given, terminal, isOld: given.has('authorizer-properties') }
    if (action === 'add') await add(run, selections)
    if (action === 'remove') await remove(run, selections)
    if (action === 'list' || run.isOld) await list(run)
  },
  report(error, terminal) {
    const text = callFailureOf(error)
    terminal.out(`Error while executing ACL command: ${text}`)
    terminal.out(
      error instanceof KafkaError ? `java.util.concurrent.ExecutionException: ${text}` : exceptionOf(error),
    )
  },
})

/** Renames the options for the connection to the names that the other tools use. */
function connectionOptionsOf(given: AclOptions): Given {
  const renamed = new Given()
  for (const [name, value] of given.inOrder)
    if (name !== 'cluster') renamed.inOrder.push([name === 'cluster-name' ? 'cluster' : name, value])
  if (given.has('authorizer-properties')) {
    const hosts = new Map(given.pairs('authorizer-properties')).get('zookeeper.connect')
    if (hosts === undefined)
      throw new UsageError(
        '--authorizer-properties lacks zookeeper.connect.',
        'Use --bootstrap-server instead.',
      )
    renamed.inOrder.push(['zookeeper', hosts])
  }
  return renamed
}

function checkAddition(given: AclOptions): void {
  const type = patternTypeOf(given)
  if (type === 'any' || type === 'match')
    throw new UsageError(
      `A '--resource-pattern-type' value of '${constantOf(type)}' is not valid when adding acls.`,
    )
  if (selectionsOf(given).some(({ entries }) => entries.length === 0))
    throw new UsageError(
      'You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.',
    )
}

async function add({ cluster, terminal, isOld }: Run, selections: readonly Selection[]): Promise<void> {
  for (const { resource, entries } of selections) {
    const present = new Set(isOld ? [] : (await describeAcls(cluster, filterFor(resource))).map(entryText))
    for (const text of entries.map(entryText).filter((one) => present.has(one)))
      terminal.out(`Acl (pattern=${resourceText(resource)}, entry=${text}) already exists.`)
    const missing = entries.filter((entry) => !present.has(entryText(entry)))
    if (missing.length === 0) continue
    terminal.out(`Adding ACLs for resource \`${resourceText(resource)}\`:${indented(missing, isOld)}`)
    await createAcls(
      cluster,
      missing.map((entry) => ({ ...resource, ...entry }) as Acl),
    )
  }
}

async function remove(
  { cluster, given, terminal, isOld }: Run,
  selections: readonly Selection[],
): Promise<void> {
  const answers = given.has('force') ? undefined : await linesOf(terminal)
  for (const { resource, entries } of selections) {
    if (answers !== undefined) {
      const what =
        entries.length === 0 ? 'delete all ACLs for' : `remove ACLs:${indented(entries, isOld)} from`
      terminal.out(`Are you sure you want to ${what} resource filter \`${resourceText(resource)}\`? (y/n)`)
      const answer = await answers.next()
      if (answer.done)
        throw new ToolError('The question got no answer. To remove ACLs without asking, add --force.')
      if (answer.value.trim().toLowerCase() !== 'y') continue
    }
    await deleteAcls(
      cluster,
      entries.length === 0 ? [filterFor(resource)] : entries.map((entry) => filterFor(resource, entry)),
    )
  }
}

async function linesOf(terminal: Terminal): Promise<AsyncIterator<string>> {
  const lines = (await import('node:readline')).createInterface({ input: terminal.streams.stdin })
  terminal.atEnd(() => lines.close())
  return lines[Symbol.asyncIterator]()
}

async function list({ cluster, given, terminal, isOld }: Run): Promise<void> {
  const principals = given.all('principal').some(Boolean) ? principalsOf(given, 'principal') : []
  const filters = resourcesOf(given).map((resource) => filterFor(resource))
  const found = await Promise.all(
    (filters.length > 0 ? filters : [ANY_ACL]).map((one) => describeAcls(cluster, one)),
  )
  const byText = new Map(found.flat().map((acl) => [resourceText(acl) + entryText(acl), acl]))
  const acls = [...byText.keys()].sort().map((text) => byText.get(text)!)
  if (wantsJson(given))
    return terminal.json(
      acls.filter(({ principal }) => principals.length === 0 || principals.includes(principal)),
    )
  const print = (some: readonly Acl[]): void => {
    for (const [resource, entries] of Map.groupBy(some, resourceText)) {
      const lines = isOld
        ? indented(entries, true)
        : `\n${entries.map((one) => `\t${entryText(one)}\n`).join('')}`
      terminal.out(`Current ACLs for resource \`${resource}\`:${lines}`)
    }
  }
  if (principals.length === 0) print(acls)
  for (const principal of principals) {
    terminal.out(`ACLs for principal \`${principal}\``)
    print(acls.filter((acl) => acl.principal === principal))
  }
}

function filterFor({ patternType, ...resource }: Resource, entry?: Entry): AclFilter {
  return filterOf({ ...resource, ...entry, ...(patternType !== 'any' && { patternType }) })
}

function resourceText({ resourceType, resourceName, patternType }: Resource): string {
  return `ResourcePattern(resourceType=${constantOf(resourceType)}, name=${resourceName}, patternType=${constantOf(patternType)})`
}

function entryText({ principal, host, operation, permission }: Entry): string {
  return `(principal=${principal}, host=${host}, operation=${constantOf(operation)}, permissionType=${constantOf(permission)})`
}

/** The blanks are where Kafka has them. */
function indented(entries: readonly Entry[], isOld: boolean): string {
  return ` \n ${entries.map((entry) => `\t${entryText(entry)}`).join('\n')}${isOld ? ' ' : ''}\n`
}
