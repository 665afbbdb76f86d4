import { encodeTopic, topicKey } from '../../../../broker/metadata/keys.ts'
import { withNewIds } from '../../../../provision/recovery/bucket/absent-topics.ts'
import { knownFrom } from '../../../../provision/recovery/known-topics.ts'

test('only a topic that would come back empty gets a new id', () => {
  const entries = ['kept', 'deleted'].map(
    (id) => [topicKey(id), encodeTopic({ id, assignment: [[1]] })] as const,
  )
  const { snapshot, remarks } = withNewIds({ clusterId: '', takenAt: '', revision: 1, by: '', entries }, [
    { topic: 'kept' },
  ])
  expect([...knownFrom(snapshot).topics.values()]).toMatchObject([
    { id: 'kept' },
    { id: expect.stringMatching(/^.{22}$/), assignment: [[1]] },
  ])
  expect(remarks).toEqual([expect.stringContaining('restore --topic deleted')])
})
