/** Serves the calls of api/messages.ts. The audit log gets topics and offsets, but no key, value or search term. */
import { exportRecords, produceRecord, readRecord, searchRecords, tailRecords } from '../api/messages.ts'
import { handler } from '../http/handler.ts'
import type { Context, Served } from '../parts.ts'
import { downloadOf } from './download.ts'
import { INPUTS } from './inputs.ts'
import { BOUNDS, type Bounds } from './jobs.ts'
import { ReaderJobs } from './reader-jobs.ts'

export function startMessages(context: Pick<Context, 'clock' | 'logger'>, bounds: Bounds = BOUNDS): Served {
  const jobs = new ReaderJobs(context, bounds)
  return {
    handlers: [
      handler(searchRecords, INPUTS.search, (input, visit) => {
        visit.audit({ target: input.topic })
        return jobs.run('search', input, visit)
      }),
      handler(tailRecords, INPUTS.tail, (input, visit) => {
        visit.audit({ target: input.topic })
        return jobs.run('tail', input, visit)
      }),
      handler(readRecord, INPUTS.record, (input, visit) => {
        visit.audit({ target: `${input.topic}, partition ${input.partition}, offset ${input.offset}` })
        return jobs.run('record', input, visit)
      }),
      handler(exportRecords, INPUTS.export, (input, visit) => {
        visit.audit({ target: input.topic })
        return downloadOf(input, jobs.run('export', input, visit), context.clock.now())
      }),
      handler(produceRecord, INPUTS.produce, async (input, visit) => {
        visit.audit({ target: input.topic })
        const { produce } = await import('./produce.ts')
        const { partition, offset, timestamp } = await produce(visit.cluster(), input)
        visit.audit({ target: input.topic, after: { partition, offset } })
        return { partition, offset, timestamp }
      }),
    ],
    stop: () => jobs.stop(),
  }
}
