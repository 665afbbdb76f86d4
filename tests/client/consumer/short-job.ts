/** A job that reads a few records, prints their offsets, and ends: short-job.ts ADDRESS TOPIC WAY. */
import { once } from 'node:events'

import { Cluster, Consumer } from '../../../client/api.ts'

const [address, topic, words] = process.argv.slice(2) as [string, string, string]
/** `+commit` follows the advice for a job that makes no progress. */
const [way, advice] = words.split('+')

async function job(): Promise<void> {
  const cluster = new Cluster({ bootstrap: [address] })
  const consumer = new Consumer(cluster, { groupId: topic, autoOffsetReset: 'earliest' })
  consumer.subscribe(topic, way === 'idle' ? { onAssigned: () => consumer.pause() } : {})
  const stop = new AbortController()
  if (way === 'signal') process.once('SIGTERM', () => stop.abort())
  try {
    if (way === 'break')
      for await (const { offset } of consumer) {
        console.log(String(offset))
        if (offset % 2 === 1) break
      }
    else if (way === 'idle') while (consumer.positions().length === 0) await consumer.poll({ timeoutMs: 20 })
    else
      for (const { offset } of await consumer.poll({ maxRecords: 2, signal: stop.signal })) {
        console.log(String(offset))
        if (way === 'cancel') break
      }
    if (advice === 'commit') await consumer.commit()
    if (way === 'abort' || way === 'cancel') stop.abort()
    if (way === 'signal' && process.kill(process.pid)) await once(stop.signal, 'abort')
    if (way === 'throw') throw new Error('The work has failed.')
    if (way === 'exitCode') process.exitCode = 3
    if (way === 'unsubscribe') await consumer.unsubscribe()
  } finally {
    await consumer.close(way === 'strict' ? { commit: 'handled' } : {})
    cluster.close()
  }
}

for (let left = way === 'thrice' ? 3 : 1; left > 0; left--) await job()
if (way === 'exit') process.exit()
