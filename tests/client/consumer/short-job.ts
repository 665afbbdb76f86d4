/** A job that reads a few records, prints their offsets, and ends: short-job.ts ADDRESS TOPIC WAY. */
import { Cluster, Consumer } from '../../../client/api.ts'

const [address, topic, words] = process.argv.slice(2) as [string, string, string]
/** `+commit` follows the advice for a job that makes no progress. */
const [way, advice] = words.split('+')

async function job(): Promise<void> {
  const cluster = new Cluster({ bootstrap: [address] })
  const consumer = new Consumer(cluster, { groupId: topic, autoCommit: true })
  consumer.subscribe(topic, way === 'idle' ? { onAssigned: () => consumer.pause() } : {})
  try {
    if (way === 'break')
      for await (const { offset } of consumer) {
        console.log(String(offset))
        if (offset % 2 === 1) break
      }
    else if (way === 'idle') while (consumer.positions().length === 0) await consumer.poll({ timeoutMs: 20 })
    else for (const { offset } of await consumer.poll({ maxRecords: 2 })) console.log(String(offset))
    if (advice === 'commit') await consumer.commit()
    if (way === 'throw') throw new Error('The work has failed.')
    if (way === 'unsubscribe') await consumer.unsubscribe()
  } finally {
    await consumer.close(way === 'strict' ? { commit: 'handled' } : {}).finally(() => cluster.close())
  }
}

for (let left = way === 'thrice' ? 3 : 1; left > 0; left--) await job()
