/** kafka-streams-application-reset: lets an application of Kafka Streams process its input again. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { describeGroup, listGroupOffsets, removeGroupMembers } from '../../client/admin/groups.ts'
import { listTopics } from '../../client/admin/topics.ts'
import { allChecked } from '../../client/errors.ts'
import { clientProperties, connect } from '../connect.ts'
import { javaClassOf, messageWithAdvice, ToolError, UsageError } from '../failures.ts'
import { inHashOrder, stringHash } from '../text/hash-order.ts'
import { defineTool, type Terminal } from '../tool.ts'
import { carried, checkConsumerGroup } from './kafka-consumer-groups/session.ts'
import { deleteInternalTopics, topicsToDelete } from './kafka-streams-application-reset/internal-topics.ts'
import { checkInputs } from './kafka-streams-application-reset/lost-input.ts'
import { resetOffsets } from './kafka-streams-application-reset/offsets.ts'
import {
  listText,
  OPTIONS,
  type Options,
  SCENARIOS,
  type Session,
} from './kafka-streams-application-reset/options.ts'

export const tool = defineTool({
  summary:
    'Resets the offsets of a stopped Streams application, and deletes its internal topics. This cannot be undone.',
  examples: {
    '--bootstrap-server localhost:9092 --application-id shop --input-topics orders --dry-run':
      'Show what a reset would do',
    '--bootstrap-server localhost:9092 --application-id shop --input-topics orders':
      'Process all orders again, with empty stores; for an application in Java, also delete its local state',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const applicationId = given.text('application-id')
    if (!applicationId) throw new UsageError('Missing required option(s) [application-id]')
    for (const name of SCENARIOS) given.exclude(name, SCENARIOS)
    acceptConfigFile(given, terminal)
    const cluster = await connect(
      given,
      terminal,
      await clientProperties(given, terminal, { orLocalhost: true }),
    )
    const names = (await listTopics(cluster)).filter(({ isInternal }) => !isInternal).map(({ name }) => name)
    const session = { given, terminal, cluster, applicationId, allTopics: inHashOrder(names, stringHash) }

    const offsets = await listGroupOffsets(cluster, applicationId).catch((error: unknown) => {
      throw carried(error)
    })
    // A wrong --internal-topics must not leave new offsets beside old state.
    const internalTopics = await topicsToDelete(session, offsets)
    await checkInputs(session, internalTopics, offsets)
    await emptyGroup(session)
    if (given.has('dry-run'))
      terminal.out(
        '----Dry run displays the actions which will be performed when running Streams Reset Tool----',
      )
    const foundAll = await resetOffsets(session)
    await deleteInternalTopics(session, internalTopics)
    terminal.log(
      'WARN',
      'A reset does not change the output topics, and a replay does not delete former results. If those must go, let the application write to new topics, or empty its output topics and the tables of their sinks before you start it. Emptying also deletes what others have written there, and results that the inputs no longer give.',
    )
    return foundAll ? 0 : 1
  },
  report: (error, terminal) => terminal.err(`ERROR: ${javaClassOf(error)}: ${messageWithAdvice(error)}`),
})

function acceptConfigFile(given: Options, terminal: Terminal): void {
  given.exclude('config-file', ['command-config'])
  if (given.has('config-file')) {
    terminal.out(
      'Option --config-file has been deprecated and will be removed in a future version. Use --command-config instead.',
    )
    given.inOrder.push(['command-config', given.required('config-file')])
  }
}

/** Fails if the group has members. With `--force` it removes them. */
async function emptyGroup({ given, terminal, cluster, applicationId }: Session): Promise<void> {
  const group = await describeGroup(cluster, applicationId).catch((error: unknown) => {
    if (error instanceof KafkaError && error.error === 'GROUP_ID_NOT_FOUND') return undefined
    throw carried(error)
  })
  if (group === undefined || group.members.length === 0) return
  checkConsumerGroup(group)
  if (!given.has('force')) {
    const members = group.members.map(
      ({ memberId, clientId, host }) => `(memberId=${memberId}, clientId=${clientId}, host=${host})`,
    )
    throw new ToolError(
      `Consumer group '${applicationId}' is still active and has following members: ${listText(members)}. Make sure to stop all running application instances before running the reset tool. You can use option '--force' to remove active members from the group.`,
      'java.lang.IllegalStateException',
    )
  }
  terminal.out(`Force deleting all active members in the group: ${applicationId}`)
  if (given.has('dry-run')) return
  const members = group.members.map(({ memberId, instanceId }) => ({ memberId, groupInstanceId: instanceId }))
  const results = await removeGroupMembers(cluster, applicationId, members)
  allChecked(results.filter(({ error }) => error?.error !== 'UNKNOWN_MEMBER_ID'))
}
