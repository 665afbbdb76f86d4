/** DescribeGroups, ListGroups, DeleteGroups and OffsetDelete, for groups of the classic protocol. */
import { DeleteGroups } from '../../../common/protocol/apis/delete-groups.ts'
import { DescribeGroups } from '../../../common/protocol/apis/describe-groups.ts'
import { ListGroups } from '../../../common/protocol/apis/list-groups.ts'
import { OffsetDelete } from '../../../common/protocol/apis/offset-delete.ts'
import { ConsumerProtocolSubscription } from '../../../common/protocol/records/consumer-protocol.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import { type Area, ask, type Step } from '../case.ts'
import {
  commit,
  find,
  join,
  joinAgain,
  joined,
  joinedStatically,
  leave,
  leaveStatically,
  offsetsOf,
  sync,
} from './group-requests.ts'

const TOPIC = 'administered'
const LONG_NAME = 'g'.repeat(300)

function describe(groups: string[], version = 6, includeAuthorizedOperations = false): Step {
  return ask(DescribeGroups, version, { groups, includeAuthorizedOperations })
}

function list(filters: Partial<RequestToSend<typeof ListGroups>> = {}, version = 5): Step {
  return ask(ListGroups, version, { statesFilter: [], typesFilter: [], ...filters })
}

function remove(groupsNames: string[], version = 2): Step {
  return ask(DeleteGroups, version, { groupsNames })
}

function forget(groupId: string, name = TOPIC, partitions = [0]): Step {
  return ask(OffsetDelete, 0, {
    groupId,
    topics: [{ name, partitions: partitions.map((partitionIndex) => ({ partitionIndex })) }],
  })
}

/** The subscription that a consumer of the topic sends when it joins: a version, then the message. */
function subscriptionOf(topic: string): Buffer {
  const writer = new ByteWriter()
  writer.int16(0)
  ConsumerProtocolSubscription.encode(0, { topics: [topic], userData: null }, writer)
  return writer.toBuffer()
}

const subscribed = { protocols: [{ name: 'range', metadata: subscriptionOf(TOPIC) }] }

export const groupAdministration: Area = {
  name: 'group administration',
  topics: { [TOPIC]: { partitions: 2 } },
  prepare: [find('any'), commit('offsets-only', TOPIC), join('left', {}, 3), sync('left'), leave('left')],
  cases: {
    'describing an unknown group': describe(['nowhere']),
    'describing an unknown group in version 5': describe(['nowhere'], 5),
    'describing an unknown group in version 0': describe(['nowhere'], 0),
    'describing a group without a name': describe(['']),
    'describing a group without a name in version 5': describe([''], 5),
    'describing no group': describe([]),
    'describing a group whose name is long': describe([LONG_NAME]),
    'describing a group twice': describe(['offsets-only', 'offsets-only']),
    'describing a group that has offsets only': describe(['offsets-only']),
    'describing a group that everybody has left': describe(['left']),
    'describing a group that everybody has left in version 0': describe(['left'], 0),
    'describing a group and what may be done to it': describe(['left', 'nowhere'], 6, true),
    'describing a group that is stable': [...joined('stable'), describe(['stable'])],
    'describing a group that is stable in version 0': describe(['stable'], 0),
    'describing a group that is stable in version 3': describe(['stable'], 3, true),
    'describing several groups': describe(['stable', 'left', 'nowhere', '']),
    'describing a group of a static member': [
      ...joinedStatically('static', 'i-1'),
      describe(['static']),
      leaveStatically('static', 'i-1'),
    ],
    'describing a group that waits for its leader': [
      join('completing'),
      joinAgain('completing'),
      describe(['completing']),
      leave('completing'),
      describe(['completing']),
    ],
    'describing a group whose member has not come back with its id': [
      join('promised'),
      describe(['promised']),
    ],
    'listing groups': list(),
    'listing groups in version 0': list({}, 0),
    'listing groups in version 3': list({}, 3),
    'listing groups in version 4': list({}, 4),
    'listing groups that are empty': list({ statesFilter: ['Empty'] }),
    'listing groups that are empty, in small letters': list({ statesFilter: ['empty'] }),
    'listing groups that are stable or dead': list({ statesFilter: ['Stable', 'Dead'] }),
    'listing groups of a state that does not exist': list({ statesFilter: ['Happy'] }),
    'listing groups of a state without a name': list({ statesFilter: [''] }),
    'listing groups of the classic protocol': list({ typesFilter: ['classic'] }),
    'listing groups of the classic protocol, in capitals': list({ typesFilter: ['CLASSIC'] }),
    'listing groups of a type that does not exist': list({ typesFilter: ['happy'] }),
    'listing groups by state and type': list({ statesFilter: ['Stable'], typesFilter: ['Classic'] }),
    'deleting an unknown group': remove(['nowhere']),
    'deleting a group without a name': remove(['']),
    'deleting a group whose name is long': remove([LONG_NAME]),
    'deleting no group': remove([]),
    'deleting a group that has a member': [remove(['stable']), describe(['stable'])],
    'deleting a group that has offsets only': [
      commit('doomed', TOPIC),
      remove(['doomed']),
      offsetsOf('doomed', TOPIC),
      describe(['doomed']),
    ],
    'deleting a group that everybody has left': [
      ...joined('deserted'),
      leave('deserted'),
      remove(['deserted'], 0),
      describe(['deserted']),
    ],
    'deleting a group twice at once': [commit('twice', TOPIC), remove(['twice', 'twice'])],
    'deleting several groups': [commit('one', TOPIC), remove(['one', 'nowhere', 'stable'], 1)],
    'a group that was deleted and comes again': [
      ...joined('again'),
      leave('again'),
      remove(['again']),
      ...joined('again'),
      leave('again'),
    ],
    'forgetting offsets of an unknown group': forget('nowhere'),
    'forgetting offsets of a group without a name': forget(''),
    'forgetting offsets of a group that has offsets only': [
      commit('forgetful', TOPIC),
      forget('forgetful'),
      offsetsOf('forgetful', TOPIC),
      describe(['forgetful']),
    ],
    'forgetting offsets that were not committed': [commit('partly', TOPIC), forget('partly', TOPIC, [1])],
    'forgetting offsets of an unknown topic': forget('partly', 'nowhere'),
    'forgetting offsets of an unknown partition': forget('partly', TOPIC, [7]),
    'forgetting offsets of a negative partition': forget('partly', TOPIC, [-1]),
    'forgetting no offsets': ask(OffsetDelete, 0, { groupId: 'partly', topics: [] }),
    'forgetting no offsets of an unknown group': ask(OffsetDelete, 0, { groupId: 'nowhere', topics: [] }),
    'forgetting offsets of a group that everybody has left': forget('left'),
    'forgetting offsets of a topic that a member reads': [
      ...joined('readers', subscribed),
      forget('readers'),
      leave('readers'),
    ],
    'forgetting offsets of a topic that no member reads': [
      ...joined('others', subscribed),
      forget('others', 'partitions-of-none'),
      leave('others'),
    ],
    'forgetting offsets of a group that is no consumers': [
      ...joined('connectors', { protocolType: 'connect' }),
      forget('connectors'),
      leave('connectors'),
    ],
  },
}
