/** The part of `check` about the source's brokers: their protocol version, and the settings that applications rely on. */
import { describeConfigs } from '../../client/admin/configs.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { Mirror } from '../mirror.ts'
import { addListed, atSource, problem } from '../problems.ts'
import { isBeforeKafka28 } from '../requests.ts'
import type { CheckDraft } from './reports.ts'

/** What each setting decides. Settings of existing topics are copied, so they are not listed. */
const SETTINGS = {
  'offsets.retention.minutes': 'how long an idle group keeps its offsets',
  'transaction.max.timeout.ms': 'the longest transaction.timeout.ms that a producer may have',
  'group.min.session.timeout.ms': 'the shortest session.timeout.ms that a consumer may have',
  'group.max.session.timeout.ms': 'the longest session.timeout.ms that a consumer may have',
  'auto.create.topics.enable': 'whether using a topic creates it',
  'num.partitions': 'the number of partitions of a new topic',
  'message.max.bytes': 'the largest batch in a new topic',
}

export async function checkBrokers({ source, target, settings }: Mirror, report: CheckDraft): Promise<void> {
  if (await atSource(isBeforeKafka28(source.connection(source.brokers[0]!)))) {
    const what =
      'The source has a protocol older than Kafka 2.8. A service such as Azure Event Hubs may then list only running groups, so the offsets of an idle group would stay behind.'
    if (settings.groups.includes('.*'))
      report.problems.push(
        problem(
          'refused',
          {},
          what,
          "List the exact name of each group under groups of the mirror. Apache Kafka itself lists all groups, so for it set groups: ['.+']",
        ),
      )
    else
      report.remarks.push(
        `${what} Groups whose exact names are under groups of the mirror are copied in any case.`,
      )
  }
  const [theirs, ours] = await Promise.all([brokerSettingsOf(source), brokerSettingsOf(target)])
  const hidden: string[] = []
  for (const [key, effect] of Object.entries(SETTINGS)) {
    const [there, here] = [theirs.get(key), ours.get(key)]
    // By default, offsets stay here.
    if (here === null) continue
    if (!there || !here) hidden.push(here ? `${key} (${here} here)` : key)
    else if (there !== here)
      report.staysBehind.push(
        `The source's brokers have ${key}=${there}, and this cluster has ${here}. It decides ${effect}. To keep it, set it for the brokers here.`,
      )
  }
  addListed(
    report.staysBehind,
    hidden,
    (list) =>
      `The mirror cannot read these broker settings, which needs DescribeConfigs on the cluster. Compare them yourself: ${list}.`,
  )
}

/** Empty if the cluster does not show them. */
async function brokerSettingsOf(cluster: Cluster): Promise<Map<string, string | null>> {
  const [described] = await describeConfigs(cluster, [
    { type: 'broker', name: String(cluster.brokers[0]!.nodeId) },
  ]).catch(() => [])
  return new Map(described?.entries.map(({ name, value }) => [name, value]))
}
