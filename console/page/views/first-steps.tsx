/** What a new cluster shows in place of its topics and groups. */
import { shellWord } from '../../../common/runtime/words.ts'
import { CreateTopicButton } from '../changes/index.tsx'
import { Command, Empty, overview, seesAll, session, topics } from '../kit/index.ts'
import { isInternal } from './common.tsx'

export function NoTopics() {
  return (
    <Empty
      icon="topics"
      title="No topics yet"
      hidden="topics"
      action={seesAll.value && <CreateTopicButton label="Create the first topic" />}
    >
      A new topic appears here within seconds.
    </Empty>
  )
}

/** With `topic`, it is about the groups of that topic. */
export function NoGroups({ topic }: { topic?: string }) {
  const read = topic ?? topics.value.find((one) => !isInternal(one))?.name
  const command = read && consumerCommand(read)
  return (
    <Empty
      icon="groups"
      title={topic ? 'No group reads this topic' : 'No groups yet'}
      hidden="groups"
      action={
        command ? (
          <Command text={command} />
        ) : (
          !read && seesAll.value && <a href="#/topics">Begin with a topic</a>
        )
      }
    >
      A group appears here when a consumer joins it.{command && ' This command starts a consumer:'}
    </Empty>
  )
}

/** Undefined unless the command works as it is shown. */
function consumerCommand(topic: string): string | undefined {
  const { consumer } = session.value!
  const [server] = (overview.value?.nodes ?? []).flatMap(({ address, brokers }) =>
    brokers
      .filter(({ isUp }) => isUp)
      .map(({ port }) => `${address.includes(':') ? `[${address}]` : address}:${port}`),
  )
  return (
    consumer &&
    server &&
    `${consumer} --bootstrap-server ${shellWord(server)} --topic ${shellWord(topic)} --group my-group`
  )
}
