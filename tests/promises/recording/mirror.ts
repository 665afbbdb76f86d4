/** Records a mirror that has stopped in the middle of its work. */
import { waitUntil } from '../../support/wait-until.ts'
import { withTwoClusters } from '../stored/mirror.ts'
import { keep, PLACE } from './output.ts'

/** The copy of `orders` ends inside a transaction, and its shorter retention waits. `paused` is paused, and `moved` is cut over. */
export async function recordMirror(): Promise<void> {
  await withTwoClusters(PLACE, async (two) => {
    const { source, target } = two
    const topics = ['orders', 'paused', 'moved']
    for (const topic of topics) {
      await source.create(topic, { 'retention.ms': '-1' })
      await source.write(topic, 'a')
    }
    await source.commit('shop', 'orders', 1)
    const open = await source.begin('till', 'orders', 'b')
    two.start()
    for (const topic of topics) await two.copied(topic)
    await waitUntil(async () => (await target.offsetOf('shop')) === 1, 'the group is copied')
    await two.run('pause', { topics: ['paused'] })
    await waitUntil(async () => (await two.run('cut-over', { topics: ['moved'] })).isDone, 'the cut-over')
    await source.set('orders', { 'retention.ms': '864000000' })
    await two.until((status) => JSON.stringify(status).includes('864000000'))
    await two.stop()
    await open.commit()
    await open.close()
    await source.read('orders')
    for (const topic of ['orders', 'paused']) await source.write(topic, 'c')
  })
  keep('mirror', {})
}
