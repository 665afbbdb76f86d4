/** Runs one task in this process. */
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

import { aborted } from '../../common/runtime/aborted.ts'
import type { Catalog } from '../config/catalog.ts'
import { Clients } from './clients.ts'
import type { TaskOrder, WorkerLink } from './order.ts'
import { Pipeline } from './pipeline.ts'

export async function runTask(
  catalog: Catalog,
  order: TaskOrder,
  link: WorkerLink,
  signal: AbortSignal,
): Promise<void> {
  const plugin = catalog.get(order.properties['connector.class']!, 'source', 'sink')
  const clients = new Clients(order, (message) => void link.log('WARN', message))
  const over = new AbortController()
  const parts = {
    order,
    link,
    clients,
    signal: AbortSignal.any([signal, over.signal]),
    over: over.signal,
    pipeline: new Pipeline(catalog, order),
  }
  setMaxListeners(0, parts.signal)
  const overdue = async (): Promise<never> => {
    const timeoutMs = order.worker['task.shutdown.graceful.timeout.ms']
    await aborted(parts.signal)
    await sleep(timeoutMs, undefined, { signal: over.signal })
    throw new Error(
      `It has not stopped within ${timeoutMs} ms (task.shutdown.graceful.timeout.ms). Its last records may come again.`,
    )
  }
  try {
    const running =
      plugin.kind === 'source'
        ? (await import('./source-task.ts')).runSource(plugin, parts)
        : (await import('./sink-task.ts')).runSink(plugin, parts)
    await Promise.race([running, overdue()])
  } finally {
    over.abort()
    clients.close()
  }
}
