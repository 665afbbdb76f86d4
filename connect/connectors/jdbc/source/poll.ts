/** The loop of a source task. */
import { setTimeout as sleep } from 'node:timers/promises'

import type { SourceContext, SourceItem } from '../../../plugin/plugins.ts'
import { Database } from '../database/database.ts'
import type { OpenTransaction } from '../database/dialect.ts'
import { InputReader } from './input-reader.ts'
import { findInputs, taskOf } from './inputs.ts'
import type { SETTINGS } from './settings.ts'

type Context = SourceContext<typeof SETTINGS>

const LONG_TRANSACTION_MS = 60_000
/** A poll that an open transaction blocked wholly does not wait for a long `poll.interval.ms`. */
const BLOCKED_PAUSE_MS = 1000

export async function* poll(context: Context): AsyncGenerator<SourceItem[]> {
  const { settings, signal, task, log } = context
  const database = await Database.open(settings, 'source', signal)
  const look = transactionWatch(database, context)
  // A table may vanish for a while. Its reader stays, because the context has only the offsets of the task's start.
  const known = new Map<string, InputReader>()
  let readers: InputReader[] = []
  let listedMs = -Infinity
  try {
    for (;;) {
      const isListingDue = performance.now() - listedMs >= settings['table.poll.interval.ms']
      if (isListingDue) {
        const inputs = await findInputs(database, settings, task.index === 0 ? log.warn : log.debug)
        const own = inputs.filter((input) => taskOf(input, settings, task.count) === task.index)
        for (const input of own.filter(({ from }) => !known.has(from))) {
          log.info(`The task reads ${input.name} into the topic ${input.topic}.`)
          known.set(input.from, new InputReader(database, input, context))
        }
        readers = own.map(({ from }) => known.get(from)!)
        listedMs = performance.now()
      }
      for (const reader of readers) {
        using _ = context.waitsFor('the database. Look for locks there')
        await reader.takeMark()
      }
      const open = readers.length > 0 ? await look() : []
      let pauseMs = settings['poll.interval.ms']
      for (const reader of readers) {
        const outcome = yield* reader.read(open, isListingDue)
        if (outcome === 'blocked') pauseMs = Math.min(pauseMs, BLOCKED_PAUSE_MS)
        if (outcome === 'more') pauseMs = 0
      }
      await sleep(pauseMs, undefined, { signal })
    }
  } finally {
    await database.close()
  }
}

/** The function returns the transactions that hold rows back, and warns of those that do so for long. */
function transactionWatch(
  database: Database,
  { settings, log, waitsFor }: Context,
): () => Promise<OpenTransaction[]> {
  let isOn = settings['wait.for.transactions'] && settings.mode !== 'bulk'
  // The user has chosen a delay against slow transactions.
  const hasDelay = settings.mode !== 'incrementing' && settings['timestamp.delay.interval.ms'] > 0
  let warnAtMs = new Map<string, number>()
  const waits = new Map<string, Disposable>()
  return async () => {
    if (!isOn) return []
    if (!hasDelay && (await database.call('see whether it is a replica', (session) => session.isReplica())))
      throw new Error(
        `The database is read-only, like a replica. It does not show the open transactions of its primary, so rows of a slow one could be missed. Name the primary in connection.url${settings.mode === 'incrementing' ? '' : ', or set a delay above the longest transaction plus the lag, such as timestamp.delay.interval.ms=60000'}. To risk the loss, set wait.for.transactions=false.`,
      )
    const all = await database.call('list the open transactions', (session) => session.openTransactions())
    if (all === undefined) {
      if (!hasDelay)
        throw new Error(
          `The database hides its open transactions, so rows of a slow transaction could be missed. To risk that, set wait.for.transactions=false. Otherwise run: GRANT PROCESS ON *.* TO ${database.quote(database.user)}`,
        )
      isOn = false
      return []
    }
    // An id is taken at the write. A timestamp may be that of the transaction's start.
    const open =
      settings.mode === 'incrementing'
        ? all.filter(({ isWriting }) => isWriting).map((one) => ({ ...one, startMicros: undefined }))
        : all
    for (const [id, wait] of waits)
      if (!open.some((one) => one.id === id) && waits.delete(id)) wait[Symbol.dispose]()
    for (const { id, session } of open)
      if (!waits.has(id)) waits.set(id, waitsFor(`the open transaction of the database's session ${session}`))
    const nowMs = performance.now()
    warnAtMs = new Map(open.map(({ id }) => [id, warnAtMs.get(id) ?? nowMs + LONG_TRANSACTION_MS]))
    for (const { id, session } of open.filter((one) => warnAtMs.get(one.id)! <= nowMs)) {
      warnAtMs.delete(id)
      log.warn(
        `New rows wait for a transaction that has been open for over a minute. Its session in the database is ${session}. End it, or set wait.for.transactions=false and risk missing its rows.`,
      )
    }
    return open
  }
}
