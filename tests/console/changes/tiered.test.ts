/** The previews know the records that only the bucket has. */
import * as changes from '../../../console/api/changes.ts'
import { getTopic } from '../../../console/api/cluster.ts'
import { tieredTest } from '../../broker/bucket/tier/scene.ts'
import { startTestConsole } from '../../support/test-console.ts'
import { waitUntil } from '../../support/wait-until.ts'

tieredTest('ending tiering, deleting and emptying name the records in the bucket', {}, async (t) => {
  const name = 't'
  await t.tier(['a', 'b', 'c'])
  const web = await startTestConsole({ bootstrap: t.cluster.address(1) })
  const remark = (text: string) => expect.objectContaining({ text: expect.stringContaining(text) })
  try {
    await waitUntil(
      () => web.running.snapshot.current.topics.get(name)?.tiering !== undefined,
      'the snapshot has the settings',
    )
    const settings = [
      { name: 'remote.storage.enable', value: 'false' },
      { name: 'remote.log.delete.on.disable', value: 'true' },
    ]
    expect((await web.call(changes.previewAlter, { name, settings })).remarks).toContainEqual(
      remark('about 3 such records'),
    )
    expect((await web.call(getTopic, { name })).isTiered).toBe(true)
    expect((await web.call(changes.previewDelete, { name })).remarks).toContainEqual(remark('in the bucket'))
    const { emptying, remarks } = await web.call(changes.previewEmpty, { name })
    expect(remarks).toContainEqual(remark('in the bucket'))
    await web.call(changes.emptyTopic, emptying)
    expect((await web.call(changes.previewEmpty, { name })).records).toBe(0)
  } finally {
    await web.stop()
  }
})
