/** kafka-topics --create, --alter and --delete. */
import { createPartitions, createTopics, deleteTopics } from '../../../client/admin/topic-changes.ts'
import type { TopicListing } from '../../../client/admin/topics.ts'
import { allChecked } from '../../../client/errors.ts'
import { ToolError } from '../../failures.ts'
import type { Call } from '../kafka-topics.ts'

const MAX_REPLICAS = 32_767
const MAX_PARTITIONS = 2 ** 31 - 1

export async function create({ given, terminal, cluster }: Call): Promise<void> {
  const name = given.required('topic')
  const [partitions, replicationFactor] = [given.integer('partitions'), given.integer('replication-factor')]
  const topic = {
    name,
    partitions,
    replicationFactor,
    assignment: assignmentOf(given),
    configs: configsOf(given),
  }
  if (/[._]/.test(name))
    terminal.out(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid issues it is best to use either, but not both.",
    )
  if (replicationFactor !== undefined && (replicationFactor < 1 || replicationFactor > MAX_REPLICAS))
    throw new ToolError(`The replication factor must be between 1 and ${MAX_REPLICAS} inclusive`)
  checkPartitions(partitions)
  const { error } = (await createTopics(cluster, [topic]))[0]!
  if (error === undefined) terminal.out(`Created topic ${name}.`)
  else if (error.error !== 'TOPIC_ALREADY_EXISTS' || !given.has('if-not-exists')) throw error
}

export async function alter(call: Call, topics: readonly TopicListing[]): Promise<void> {
  const { given, terminal } = call
  if (!given.has('zookeeper')) return addPartitions(call, topics)
  for (const topic of topics) {
    if (given.has('config') || given.has('delete-config')) await alterSettings(call, topic.name)
    if (!given.has('partitions')) continue
    if (topic.isInternal)
      throw new ToolError(`The number of partitions for the internal topic ${topic.name} cannot be changed.`)
    terminal.out(
      'WARNING: If partitions are increased for a topic that has a key, the partition logic or ordering of the messages will be affected',
    )
    await addPartitions(call, [topic])
    terminal.out('Adding partitions succeeded!')
  }
}

export async function remove(
  { given, terminal, cluster }: Call,
  topics: readonly TopicListing[],
): Promise<void> {
  const isOld = given.has('zookeeper')
  const internal = topics.find(({ isInternal }) => isInternal)
  if (isOld && internal !== undefined)
    throw new ToolError(
      `Topic ${internal.name} is a kafka internal topic and is not allowed to be marked for deletion.`,
      'kafka.admin.AdminOperationException',
    )
  const deleted = allChecked(
    await deleteTopics(
      cluster,
      topics.map(({ name }) => name),
    ),
  )
  if (!isOld) return
  for (const { name } of deleted) {
    terminal.out(`Topic ${name} is marked for deletion.`)
    terminal.out('Note: This will have no impact if delete.topic.enable is not set to true.')
  }
}

/** `--replica-assignment` names the existing partitions too. They stay as they are. */
async function addPartitions({ given, cluster }: Call, topics: readonly TopicListing[]): Promise<void> {
  const [count, assignment] = [given.integer('partitions')!, assignmentOf(given)]
  if (count > MAX_PARTITIONS) checkPartitions(count)
  const more = topics.map(({ name }) => ({
    name,
    count,
    assignment: assignment?.slice(cluster.topic(name)!.partitions.length),
  }))
  allChecked(await createPartitions(cluster, more))
}

async function alterSettings({ given, terminal, cluster }: Call, name: string): Promise<void> {
  const { alterConfigs } = await import('../../../client/admin/configs.ts')
  const changes = [
    ...Object.entries(configsOf(given)).map(([name, value]) => ({ name, operation: 'set', value }) as const),
    ...given.all('delete-config').map((name) => ({ name: name.trim(), operation: 'delete' }) as const),
  ]
  terminal.out(
    'WARNING: Altering topic configuration from this script has been deprecated and may be removed in future releases.',
  )
  terminal.out('         Going forward, please use kafka-configs.sh for this functionality')
  allChecked(await alterConfigs(cluster, [{ type: 'topic', name, changes }]))
  terminal.out(`Updated config for topic ${name}.`)
}

function checkPartitions(count = 1): void {
  if (count < 1) throw new ToolError('The partitions must be greater than 0')
  if (count > MAX_PARTITIONS)
    throw new ToolError(`The partitions must be at most ${MAX_PARTITIONS}, not ${count}`)
}

function configsOf(given: Call['given']): Record<string, string> {
  const pairs = given.pairs('config').map(([key, value]) => [key.trim(), value.trim()])
  if (pairs.some(([, value]) => value === ''))
    throw new ToolError(
      'requirement failed: Invalid topic config: all configs to be added must be in the format "key=val".',
    )
  return Object.fromEntries(pairs) as Record<string, string>
}

function assignmentOf(given: Call['given']): number[][] | undefined {
  const text = given.text('replica-assignment')
  if (!text) return undefined
  const assignment = text.split(',').map((partition) => partition.split(':').map(brokerIdOf))
  for (const [partition, brokers] of assignment.entries()) {
    const twice = new Set(brokers.filter((id, index) => brokers.indexOf(id) !== index))
    if (twice.size > 0)
      throw new ToolError(
        `Partition replica lists may not contain duplicate entries: ${[...twice].join()}`,
        'org.apache.kafka.tools.AdminCommandFailedException',
      )
    if (brokers.length !== assignment[0]!.length)
      throw new ToolError(
        `Partition ${partition} has different replication factor: [${brokers.join(', ')}]`,
        'org.apache.kafka.tools.AdminOperationException',
      )
  }
  return assignment
}

function brokerIdOf(text: string): number {
  if (!/^\s*-?\d{1,9}\s*$/.test(text))
    throw new ToolError(`For input string: "${text.trim()}"`, 'java.lang.NumberFormatException')
  return Number(text)
}
