/** Leader elections and partition reassignments, as far as a single broker can do them. */
import { AlterPartitionReassignments } from '../../../common/protocol/apis/alter-partition-reassignments.ts'
import { ElectLeaders } from '../../../common/protocol/apis/elect-leaders.ts'
import { ListPartitionReassignments } from '../../../common/protocol/apis/list-partition-reassignments.ts'
import { type Area, ask, type Step } from '../case.ts'

const PREFERRED = 0
const UNCLEAN = 1

function elect(electionType: number, asked: Readonly<Record<string, readonly number[]>> | null): Step {
  const topicPartitions =
    asked === null ? null : Object.entries(asked).map(([topic, partitions]) => ({ topic, partitions }))
  return ask(ElectLeaders, 2, { electionType, topicPartitions, timeoutMs: 5000 })
}

/** `replicas` lists the replicas of each partition, by its index. The id of either broker is 1. */
function alter(
  name: string,
  replicas: readonly (readonly number[] | null)[],
  allowReplicationFactorChange = true,
): Step {
  const partitions = replicas.map((ids, partitionIndex) => ({ partitionIndex, replicas: ids }))
  return ask(AlterPartitionReassignments, 1, {
    timeoutMs: 5000,
    allowReplicationFactorChange,
    topics: [{ name, partitions }],
  })
}

const list = (topics: Record<string, readonly number[]> | null): Step =>
  ask(ListPartitionReassignments, 0, {
    timeoutMs: 5000,
    topics: topics && Object.entries(topics).map(([name, partitionIndexes]) => ({ name, partitionIndexes })),
  })

export const reassignments: Area = {
  name: 'reassignments',
  topics: { moved: { partitions: 3 } },
  cases: {
    'the preferred leader leads already': elect(PREFERRED, { moved: [0, 2] }),
    'an unclean election that is not needed': elect(UNCLEAN, { moved: [1] }),
    'all partitions are led as they should be': elect(PREFERRED, null),
    'an election of partitions that do not exist': elect(PREFERRED, { moved: [0, 3, -1], 'no-such': [0] }),
    'an election in version 0': ask(ElectLeaders, 0, {
      topicPartitions: [{ topic: 'moved', partitions: [0, 9] }],
      timeoutMs: 5000,
    }),
    'a kind of election that does not exist': elect(7, { moved: [0] }),
    'no partition to elect for': elect(PREFERRED, {}),
    'the replicas that are there': alter('moved', [[1]]),
    'a reassignment that is not under way is taken back': alter('moved', [null, null]),
    'no replicas': alter('moved', [[]]),
    'a broker that does not exist': alter('moved', [[9]]),
    'a broker with a negative id': alter('moved', [[-1]]),
    'a broker twice': alter('moved', [[1, 1]]),
    'one that is wrong beside others': alter('moved', [[1], [9], [1]]),
    'another replication factor that is not allowed': alter('moved', [[1, 1]], false),
    'a partition and a topic that do not exist': [
      alter('moved', [[1], [1], [1], [1]]),
      alter('no-such', [[1]]),
    ],
    'no partitions': alter('moved', []),
    'a topic without a name': alter('', [[1]]),
    'nothing is being reassigned': [
      list(null),
      list({ moved: [0, 1] }),
      list({ 'no-such': [0], moved: [9] }),
    ],
  },
}
