/**
 * The commands of a transaction scenario. Time stands still except for `advance`. Stores wait for `stored`, and
 * markers wait for `markers`. A producer is written as its id and epoch: 1.0.
 *
 *   begin 1.32766                  before anything else: a known producer id at this epoch
 *   init [1.0] [timeout=60000]     a producer that has an id sends it
 *   add 1.0 t-0,t-1 [v=2]          brokers add the partitions in version 2, producers in earlier versions
 *   verify 1.0 t-0,t-1
 *   end 1.0 commit|abort [v=2]
 *   stored [ERROR]                 the store under way is done
 *   lost ERROR                     the store under way fails, but its record is in the log
 *   markers                        every partition has its marker
 *   retry                          the timer fires that repeats a failed store
 *   advance 60001                  milliseconds; then checks the timeout of the transaction
 *   expire 60000                   expires the transactional id if it was unused for so many milliseconds
 *   move                           another broker takes over, with the records in the log
 *
 * Requests are numbered; `#2 -> …` answers the second. New producer ids are 1, 2, 3, …
 */
import type { Action, Message, Reply } from '../../broker/coordinator/transactions/messages.ts'
import {
  flatten,
  type PartitionsByTopic,
  type ProducerIdAndEpoch,
  type TopicPartition,
  type TransactionVersion,
} from '../../broker/coordinator/transactions/requests.ts'
import { Transaction } from '../../broker/coordinator/transactions/transaction.ts'
import {
  initialized,
  type TransactionMetadata,
} from '../../broker/coordinator/transactions/transaction-metadata.ts'
import {
  decodeTransactionRecord,
  transactionRecord,
} from '../../broker/coordinator/transactions/transaction-records.ts'
import type { ErrorName } from '../../common/protocol/errors.ts'

const ID = 'tx'

export class TransactionScript {
  #transaction = new Transaction(ID)
  #nowMs = 0
  #lastTicket = 0
  #lastProducerId = 0
  /** What the log holds, and what is being appended to it. */
  #logged: TransactionMetadata | null = null
  #storing: TransactionMetadata | null | undefined
  #output: string[] = []

  /** Runs one command. Returns its effects as text. */
  run(command: string): string {
    this.#output = []
    const words = command.split(' ').filter((word) => word !== '')
    const [name, ...rest] = words
    const options = new Map(
      rest.filter((word) => word.includes('=')).map((word) => word.split('=') as [string, string]),
    )
    const before = this.#describe()
    this.#execute(
      name!,
      rest.filter((word) => !word.includes('=')),
      options,
    )
    const after = this.#describe()
    if (after !== before) this.#output.push(after)
    return this.#output.join('\n')
  }

  #describe(): string {
    const { metadata, isBlank, isBusy } = this.#transaction
    if (metadata === undefined || isBlank) return isBlank ? 'unknown' : 'unknown, busy'
    return `${metadata.state}, producer ${nameOf(metadata)}${isBusy ? ', busy' : ''}`
  }

  #execute(name: string, words: readonly string[], options: ReadonlyMap<string, string>): void {
    const version = Number(options.get('v') ?? 2) as TransactionVersion
    switch (name) {
      case 'begin':
        return this.#begin(producerOf(words[0]!))
      case 'init': {
        const present = words[0] === undefined ? { producerId: -1, producerEpoch: -1 } : producerOf(words[0])
        const timeoutMs = Number(options.get('timeout') ?? 60_000)
        return this.#ask({ kind: 'init', ...present, timeoutMs, spareProducerId: this.#spare() })
      }
      case 'add':
        return this.#ask({
          kind: 'add',
          ...producerOf(words[0]!),
          version,
          partitions: partitionsOf(words[1]!),
        })
      case 'verify':
        this.#output.push(this.#transaction.verify(producerOf(words[0]!), partitionsOf(words[1]!)).join(' '))
        return
      case 'end': {
        const committed = words[1] === 'commit'
        const end = { kind: 'end', ...producerOf(words[0]!), committed, version } as const
        return this.#ask({ ...end, spareProducerId: this.#spare() })
      }
      case 'stored':
        return this.#finishStore((words[0] ?? 'NONE') as ErrorName, words[0] === undefined)
      case 'lost':
        return this.#finishStore(words[0] as ErrorName, true)
      case 'markers':
        return this.#step({ kind: 'markers-written' })
      case 'retry':
        return this.#step({ kind: 'retry' })
      case 'advance':
        this.#nowMs += Number(words[0])
        return this.#step({ kind: 'check-timeout' })
      case 'expire':
        return this.#step({ kind: 'check-expiry', expirationMs: Number(words[0]) })
      case 'move':
        return this.#move()
      default:
        throw new Error(`unknown command "${name}"`)
    }
  }

  #begin(producer: ProducerIdAndEpoch): void {
    this.#lastProducerId = producer.producerId
    this.#logged = initialized(undefined, { ...producer, lastProducerEpoch: -1, timeoutMs: 60_000 }, 0)
    this.#transaction = new Transaction(ID, this.#logged)
  }

  #spare(): number | undefined {
    if (!this.#transaction.wantsProducerId) return undefined
    this.#lastProducerId += 1
    return this.#lastProducerId
  }

  #ask(
    request: Message extends infer Each
      ? Each extends { ticket: number }
        ? Omit<Each, 'ticket'>
        : never
      : never,
  ): void {
    this.#lastTicket += 1
    this.#step({ ...request, ticket: this.#lastTicket })
  }

  #step(message: Message): void {
    for (const action of this.#transaction.step(message, this.#nowMs)) this.#note(action)
    if (this.#transaction.isBlank) this.#transaction = new Transaction(ID)
  }

  #note(action: Action): void {
    switch (action.kind) {
      case 'reply':
        this.#output.push(`#${action.ticket} -> ${describeReply(action.reply)}`)
        return
      case 'store':
        if (this.#storing !== undefined) throw new Error('a store is under way already')
        this.#storing = action.value
        this.#output.push(`store ${action.value === null ? 'nothing' : describeStored(action.value)}`)
        return
      case 'send-markers': {
        const { state, partitions } = action.transaction
        const outcome = state === 'PrepareCommit' ? 'commit' : 'abort'
        this.#output.push(`markers ${outcome} ${nameOf(action.transaction)} ${namesOf(partitions)}`.trimEnd())
        return
      }
      case 'retry-later':
        this.#output.push(`retry after ${action.delayMs}`)
    }
  }

  #finishStore(error: ErrorName, isLogged: boolean): void {
    if (this.#storing === undefined) throw new Error('nothing is being stored')
    if (isLogged) this.#logged = this.#storing
    this.#storing = undefined
    this.#step({ kind: 'stored', error })
  }

  /** The new coordinator knows only what the record holds. */
  #move(): void {
    this.#storing = undefined
    const { value } = decodeTransactionRecord(transactionRecord(ID, this.#logged)) as {
      value: TransactionMetadata | null
    }
    this.#transaction = new Transaction(ID, value ?? undefined)
    this.#step({ kind: 'resume' })
  }
}

function nameOf({ producerId, producerEpoch }: ProducerIdAndEpoch): string {
  return `${producerId}.${producerEpoch}`
}

function producerOf(word: string): ProducerIdAndEpoch {
  const [producerId, producerEpoch] = word.split('.').map(Number)
  return { producerId: producerId!, producerEpoch: producerEpoch! }
}

function partitionsOf(word: string): TopicPartition[] {
  return word.split(',').map((each) => {
    const [topic, partition] = each.split('-')
    return { topic: topic!, partition: Number(partition) }
  })
}

function namesOf(partitions: PartitionsByTopic): string {
  return flatten(partitions)
    .map(({ topic, partition }) => `${topic}-${partition}`)
    .join(',')
}

function describeReply({ error, ...producer }: Reply): string {
  return producer.producerId === -1 ? error : `${error}, producer ${nameOf(producer)}`
}

function describeStored(metadata: TransactionMetadata): string {
  const { state, nextProducerId, partitions, startMs, timeoutMs } = metadata
  return [
    `${state} ${nameOf(metadata)}`,
    ...(nextProducerId === -1 ? [] : [`next=${nextProducerId}`]),
    ...(partitions.size === 0 ? [] : [namesOf(partitions)]),
    ...(startMs === -1 ? [] : [`start=${startMs}`]),
    `timeout=${timeoutMs}`,
  ].join(' ')
}
