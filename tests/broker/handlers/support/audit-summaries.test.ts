/** Changes that a single broker cannot make. rights.test.ts reads the others from a real broker's log. */
import { electedLeaders, movedReplicas } from '../../../../broker/handlers/support/audit-summaries.ts'
import { errorCode } from '../../../../common/protocol/errors.ts'

test('lists an election that timed out as unconfirmed, and leaves out a refused one', () => {
  const partitionResult = (['NONE', 'REQUEST_TIMED_OUT', 'ELECTION_NOT_NEEDED'] as const).map(
    (error, partitionId) => ({ partitionId, errorCode: errorCode(error) }),
  )
  const request = { electionType: 1, topicPartitions: null, timeoutMs: 1 }
  const response = { throttleTimeMs: 0, replicaElectionResults: [{ topic: 'orders', partitionResult }] }
  expect([...electedLeaders(request, response)]).toEqual([
    { topic: 'orders', partition: 0, election: 'unclean' },
    { topic: 'orders', partition: 1, election: 'unclean', unconfirmed: true },
  ])
})

test('names the last directory that a request has for a replica', () => {
  const dirs = ['/a', '/b'].map((path) => ({ path, topics: [{ name: 'orders', partitions: [0] }] }))
  const results = [{ topicName: 'orders', partitions: [{ partitionIndex: 0, errorCode: 0 }] }]
  expect([...movedReplicas({ dirs }, { throttleTimeMs: 0, results })]).toEqual([
    { topic: 'orders', partition: 0, directory: '/b' },
  ])
})
