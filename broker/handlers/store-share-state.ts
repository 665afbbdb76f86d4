/** StoreShareState, our own API: the leaders of partitions claim and write the state of share groups. */
import type { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { StoreShareState } from '../../common/protocol/share-state.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach } from './support/long-lists.ts'

export const storeShareState: Handler<typeof StoreShareState> = async ({ entries }, context) => ({
  results: await answerEach(context, entries, async (entry) => {
    try {
      const progress = await (await context.groups.sharesOf(entry.groupId)).store(entry)
      return { errorCode: 0, errorMessage: '', progress }
    } catch (error) {
      return failed(toKafkaError(error, context.logger, { group: entry.groupId }))
    }
  }),
})

const failed = ({ code, text }: KafkaError) => ({ errorCode: code, errorMessage: text, progress: null })

export const storeShareStateFailed: ErrorResponse<typeof StoreShareState> = ({ entries }, error) => ({
  results: lazyMap(entries, () => failed(error)),
})
