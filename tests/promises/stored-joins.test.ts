/** Joins go on in the order of the release that has committed their offsets (streams/runtime/former-order.ts). */
import { jest } from '@jest/globals'

import { listGroupOffsets } from '../../client/api.ts'
import * as present from '../../streams/api.ts'
import { decodeMetadata } from '../../streams/tasks/offset-metadata.ts'
import { tasksOf } from '../streams/runtime/scene.ts'
import { unpackFormerRelease } from '../support/former-release.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { type Scene, withBroker } from './stored/applications.ts'
import { foreignKeyJoin, type Library, startJoin, streamJoin, untilSums, writeRows } from './stored/joins.ts'
import { unpackSample } from './stored/samples.ts'

const newPath = tempFolder()
const BRIEF = { 'max.task.idle.ms': 100 }
jest.setTimeout(120_000)

function withSample(
  release: string,
  name: string,
  work: (scene: Scene, stack: AsyncDisposableStack) => Promise<void>,
): Promise<void> {
  const folder = newPath(name)
  unpackSample(release, name, folder)
  return withBroker(folder, async (scene) => {
    await using stack = new AsyncDisposableStack()
    await work(scene, stack)
  })
}

const close = (streams: present.KafkaStreams): Promise<void> => streams.close()

test.each(['632c876d', 'f7c6d63b'])('a join of release %s goes on with its state', (release) =>
  withSample(release, 'streams-join', async (scene, stack) => {
    for (const count of [2, 3]) {
      const streams = stack.adopt(await startJoin(scene, present, streamJoin, {}), close)
      await writeRows(scene, 'orders', { c1: 'more' })
      await expect(untilSums(streams, `Ann=${count}`)).resolves.toBeUndefined()
      await streams.close()
    }
  }),
)

test.each([
  ['f7c6d63b', true],
  ['0.5.0', false],
])('a sum behind a join by foreign key of release %s goes on in its order', (release, isMarked) =>
  withSample(release, 'streams-sums', async (scene, stack) => {
    for (const name of ['Anna', 'Anne']) {
      const streams = stack.adopt(await startJoin(scene, present, foreignKeyJoin, BRIEF), close)
      await writeRows(scene, 'customers', { c1: name })
      await untilSums(streams, `${name}=2,Bob=1`)
      await streams.close()
    }
    const marks = (await listGroupOffsets(scene.cluster, 'join')).flatMap(
      ({ metadata }) => decodeMetadata(metadata)?.marks.map(([name]) => name) ?? [],
    )
    expect(marks.includes('@0.4')).toBe(isMarked)
  }),
)

test('such a sum of release f7c6d63b rolls from the last release, and back', async () => {
  const checkout = newPath('release')
  unpackFormerRelease(checkout)
  const last = (await import(`${checkout}/lib/streams.js`)) as Library
  await withSample('f7c6d63b', 'streams-sums', async (scene, stack) => {
    let running: present.KafkaStreams | undefined
    for (const [round, library] of [last, present, last].entries()) {
      const next = stack.adopt(await startJoin(scene, library, foreignKeyJoin, BRIEF), close)
      await waitUntil(() => tasksOf(next).length > 0, 'the next process has a task', 60_000)
      await Promise.all([running?.close(), writeRows(scene, 'customers', { c1: `Ann${round}` })])
      await waitUntil(() => tasksOf(next).length === 6, 'it has all tasks', 60_000)
      await expect(untilSums(next, `Ann${round}=2,Bob=1`)).resolves.toBeUndefined()
      running = next
    }
  })
})
