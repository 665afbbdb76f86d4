/** What a new cluster shows in place of its topics and groups. */
import { shellWord } from '../../../diagnosis/words.ts'
import { CreateTopicButton } from '../changes/index.tsx'
import { Command, Empty, overview, session, topics } from '../kit/index.ts'
import { isInternal } from './common.tsx'

const BY_ACLS = ' You see only what your Kafka user may describe.'

export function NoTopics() {
  return (
    <Empty icon="topics" title="No topics yet" action={<CreateTopicButton label="Create the first topic" />}>
      A new topic appears here within seconds.{session.value?.kafkaUser && BY_ACLS}
    </Empty>
  )
}

/** With `topic`, it is about the groups of that topic. */
export function NoGroups({ topic }: { topic?: string }) {
  const read = topic ?? topics.value.find((one) => !isInternal(one))?.name
  return (
    <Empty
      icon="groups"
      title={topic ? 'No group reads this topic' : 'No groups yet'}
      action={read ? <Command text={consumerCommand(read)} /> : <a href="#/topics">Begin with a topic</a>}
    >
      A group appears here when a consumer joins it.{session.value?.kafkaUser && BY_ACLS}
      {read && ' This command starts a consumer:'}
    </Empty>
  )
}

function consumerCommand(topic: string): string {
  const { consumer, login } = session.value!
  const [server = 'HOST:PORT'] = (overview.value?.nodes ?? []).flatMap(({ address, brokers }) =>
    brokers
      .filter(({ isUp }) => isUp)
      .map(({ port }) => `${address.includes(':') ? `[${address}]` : address}:${port}`),
  )
  const settings = login === 'kafka' ? ' --command-config client.properties' : ''
  return `${consumer} --bootstrap-server ${shellWord(server)} --topic ${shellWord(topic)} --group my-group${settings}`
}
