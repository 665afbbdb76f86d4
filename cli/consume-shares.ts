/** What the tools that read as members of a share group have in common. */
import type { Cluster } from '../client/cluster.ts'
import type { ClientProperties } from '../client/properties.ts'
import { ShareConsumer } from '../client/share/share-consumer.ts'
import { type ShareConsumerOptions, shareConsumerOptionsOf } from '../client/share/options.ts'
import { CLOSE_TIMEOUT_MS } from './consume.ts'
import type { Terminal } from './tool.ts'

const OF_THE_GROUP = ['auto.offset.reset', 'isolation.level']

/** `properties` have a `group.id`. The consumer is closed when the tool ends. As in Java, it makes a missing topic if the broker allows that. */
export function openShareConsumer(
  cluster: Cluster,
  terminal: Terminal,
  properties: ClientProperties,
  options: Partial<ShareConsumerOptions>,
): ShareConsumer {
  const groupId = properties.text('group.id')!
  for (const key of OF_THE_GROUP.filter((one) => properties.text(one) !== undefined))
    terminal.log(
      'WARN',
      `${key} has no effect on a member of a share group. Set share.${key} for group ${groupId} with kafka-configs.`,
    )
  const consumer = new ShareConsumer(cluster, {
    allowAutoCreateTopics: true,
    ...shareConsumerOptionsOf(properties),
    ...options,
    groupId,
    onWarning: (message) => terminal.log('WARN', message),
  })
  terminal.atEnd(() => consumer.close({ timeoutMs: CLOSE_TIMEOUT_MS }).catch(() => {}))
  return consumer
}

/** As with Kafka's tools, a failed last acknowledgement is only a warning. */
export async function closeShareConsumer(consumer: ShareConsumer, terminal: Terminal): Promise<void> {
  await consumer
    .close({ timeoutMs: CLOSE_TIMEOUT_MS })
    .catch((error: Error) => terminal.log('WARN', error.message))
}
