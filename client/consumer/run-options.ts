/** The handlers and options of `run` and `runBatch`. */
import { checkedOptions, kindOf, type OptionRules, type Warn } from '../option-check.ts'
import { STOP_KINDS, type StopOptions } from '../stop-signal.ts'
import type { ConsumerSettings } from './options.ts'
import type { ConsumedRecord } from './partition-reader.ts'
import type { FailureOptions } from './retries.ts'

/** The record counts as handled when the function has returned, or its promise has resolved. */
export type RecordHandler = (record: ConsumedRecord) => unknown

/** Gets at least one record, all of one partition and in their order. They count as handled when its promise has resolved. */
export type BatchHandler = (records: ConsumedRecord[]) => unknown

export interface RunOptions extends StopOptions, FailureOptions {
  /** How many partitions may have a call of the handler at the same time. Each partition keeps its order. Default: 1. */
  readonly concurrency?: number | undefined
}

export interface RunBatchOptions extends RunOptions {
  /** The most records in a batch. Default: `maxPollRecords`. */
  readonly maxRecords?: number | undefined
  /** How long a smaller batch waits for more records. Default: 0. */
  readonly maxWaitMs?: number | undefined
}

const MAX_TIMER_MS = 2 ** 31 - 1
const RUN_KINDS = {
  ...STOP_KINDS,
  concurrency: 'number',
  retry: 'object',
  deadLetter: 'text',
  onFailure: 'function',
} as const
const KINDS = { run: RUN_KINDS, runBatch: { ...RUN_KINDS, maxRecords: 'number', maxWaitMs: 'number' } }

/** Adds the defaults. Throws if the handler or an option is wrong. */
export function runSettingsOf(
  owner: keyof typeof KINDS,
  handler: unknown,
  options: RunBatchOptions,
  { autoCommit, maxPollRecords }: ConsumerSettings,
  warn: Warn,
): RunOptions & Record<'concurrency' | 'maxRecords' | 'maxWaitMs', number> {
  const isBatch = owner === 'runBatch'
  if (typeof handler !== 'function')
    throw new TypeError(
      `${owner} needs a function, not ${kindOf(handler)}. Write ${owner}(async (${isBatch ? 'records' : 'record'}) => { … }).`,
    )
  const rules = {
    owner,
    kinds: KINDS[owner],
    foreign: [
      {
        names: /^autocommit$/,
        write: 'it among the options of the Consumer',
        harms: (value) => !value && autoCommit !== false,
      },
      { names: /^partitionsconsumedconcurrently$/, write: 'concurrency' },
      { names: /^(maxrecords|maxwaitms|eachbatch)$/, write: 'runBatch(handler, { maxRecords, maxWaitMs })' },
    ],
  } as OptionRules<RunBatchOptions>
  const given = checkedOptions(rules, options, warn)
  const { concurrency = 1 } = given
  const { maxRecords = maxPollRecords, maxWaitMs = 0 } = isBatch ? given : { maxRecords: 1 }
  for (const [name, value] of Object.entries({ concurrency, maxRecords }))
    if (value < 1 || value !== Math.floor(value))
      throw new RangeError(
        `The option ${name} of ${owner} is ${value}. It must be a whole number of 1 or more.`,
      )
  if (maxWaitMs > MAX_TIMER_MS)
    throw new RangeError(
      `The option maxWaitMs of ${owner} is ${maxWaitMs}. It must be at most ${MAX_TIMER_MS}.`,
    )
  return { ...given, concurrency, maxRecords, maxWaitMs }
}
