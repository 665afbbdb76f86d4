/**
 * Joins each row of a table with the row of another table that it names (KIP-213). The row subscribes at the partition of its foreign
 * key. That partition answers now, and at each change. The row's own partition ignores answers to its former values.
 *
 * Each change gets an answer, also in an inner join. Java saves some of them, and can then keep a result whose deletion it has ignored.
 */
import { type KeyNumbers, keyNumbersAt } from '../key-numbers.ts'
import type { Packed } from '../packed.ts'
import { capturedKey, internal, shown } from '../serdes.ts'
import { Codec, FieldReader, withLength } from '../stores/fields.ts'
import { keyValueLayout, type Layout } from '../stores/layouts.ts'
import type { NodeContext, StreamRecord } from '../topology/plan.ts'
import { attempt, attemptAgain } from './failed-rows.ts'
import {
  type Mapper,
  type Operator,
  recordOf,
  type Settings,
  step,
  throughTopic,
  withTraits,
  withValue,
} from './flow.ts'
import type { Joiner, JoinKind } from './join-sides.ts'
import { NearMisses } from './near-misses.ts'
import {
  type Answer,
  answerSerde,
  hashOf,
  JOIN,
  LEAVE,
  type Subscription,
  subscriptionSerde,
} from './subscriptions.ts'
import { type Change, type Found, NOT_FOUND, type Table, tableOf, type View } from './tables.ts'

interface Side {
  readonly view: View
  readonly keys: Codec
  readonly values: Codec
  /** Only for a captured table, like the next. */
  readonly numbers: KeyNumbers | undefined
  readonly nearMisses: NearMisses | undefined
  /** The first foreign key that this side has shown. */
  sampleKey?: unknown
  /** Warns as the step that has seen that key. */
  warn?: NodeContext['warn']
}

const PREFIX = 'KTABLE-FK-JOIN-SUBSCRIPTION'
/** One call writes about so many bytes of answers. Each also counts for its overhead. */
const [PORTION_BYTES, ANSWER_BYTES] = [1024 * 1024, 1024]
/** So many stored subscriptions show how their foreign keys are written. */
const SAMPLE_ROWS = 100
/** Begins the key of a row that says where the answers for a foreign key go on. No subscription begins so, and Java ignores the row. */
const UNFINISHED = withLength(null)

export function joinByForeignKey(
  left: Table,
  right: Table,
  kind: JoinKind,
  keyOf: Mapper,
  joiner: Joiner,
  settings: Settings,
): Table {
  const { graph } = left.flow
  graph.checkOwn(right.flow.node)
  if ((left.closing ?? right.closing) !== undefined)
    throw new TypeError(
      `${kind}() by a foreign key cannot use a table of windows, because its rows expire. Call toStream().toTable() first.`,
    )
  // A function such as Date.now gives another value at each look-up, so no answer would ever match its row.
  if (left.isComputed)
    throw new TypeError(
      `${kind}() by a foreign key needs the stored values of its first table. Give the mapValues() or join before it the option store.`,
    )
  // Other joins keep Java's numbers, because running applications have their state under them.
  const hasCaptured = [left, right].some(({ flow }) => flow.key === capturedKey)
  const name = settings.name ?? (hasCaptured ? settings.store : undefined)
  function nameOf(prefix: string, suffix: string): string {
    const usual = graph.name(prefix, name, suffix)
    return formerName(name, prefix, suffix) ?? usual
  }
  const passage = (topic: string, suffix: string, { flow }: Table) => ({
    topic: `${topic}-topic`,
    sink: nameOf('KTABLE-SINK', `${suffix}-sink`),
    source: nameOf('KTABLE-SOURCE', `${suffix}-source`),
    placement: flow.placedBy[0],
  })
  const topic = nameOf(`${PREFIX}-REGISTRATION`, '-subscription-registration')
  const [own, foreign] = [sideOf(left, topic), sideOf(right, topic)]

  const sent = step(
    left.flow,
    nameOf(`${PREFIX}-REGISTRATION`, '-subscription-registration-processor'),
    subscribing(own, foreign, keyOf),
  )
  const arrived = throughTopic(
    { ...sent, key: right.flow.key, value: subscriptionSerde },
    passage(topic, '-subscription-registration', right),
  )
  graph.copartition([...right.flow.sources, ...arrived.sources])
  const store = {
    ...keyValueLayout({
      name: nameOf(`${PREFIX}-STATE-STORE`, '-subscription-store'),
      isNamed: name !== undefined,
      key: right.flow.key,
      value: subscriptionSerde,
    }),
    // A subscription has the hash of its row's bytes.
    serdes: { key: right.flow.key, value: left.flow.value, comparesValues: true },
  }
  const noted = step(arrived, nameOf(`${PREFIX}-PROCESSOR`, '-subscription-receive'), noting(store), [store])
  const answers = step(
    noted,
    nameOf(`${PREFIX}-PROCESSOR`, '-subscription-join-foreign'),
    answering(own, foreign),
    foreign.view.stores,
  )
  const news = step(
    right.flow,
    nameOf(`${PREFIX}-PROCESSOR`, '-foreign-join-subscription'),
    announcing(own, foreign, store),
    [store],
  )

  const returned = throughTopic(
    { ...answers, key: left.flow.key, value: { ...answerSerde, schemas: right.flow.value.schemas } },
    {
      ...passage(nameOf(`${PREFIX}-RESPONSE`, '-subscription-response'), '-subscription-response', left),
      alsoFrom: withTraits(news, { refreshes: true }).node,
    },
  )
  const sources = [...left.flow.sources, ...returned.sources]
  graph.copartition(sources)
  const joined = step(
    returned,
    nameOf(`${PREFIX}-RESPONSE-RESOLVER-PROCESSOR`, '-subscription-response-resolver'),
    resolving(own, foreign, kind, joiner),
    own.view.stores,
  )
  return tableOf(
    {
      ...withTraits(joined, { joinsByForeignKey: true }),
      sources,
      key: settings.key ?? left.flow.key,
      value: settings.value ?? internal,
    },
    nameOf('KTABLE-FK-JOIN-OUTPUT', '-result'),
    graph.storeName('KTABLE-FK-JOIN-OUTPUT', settings.store),
  )
}

/** A join that gets the generated name of its subscription store as its `name` keeps that store and its two topics. */
function formerName(name: string | undefined, prefix: string, suffix: string): string | undefined {
  const [, number] = new RegExp(`^${PREFIX}-STATE-STORE-(\\d{10})$`).exec(name ?? '') ?? []
  const distance = {
    '-subscription-registration': -4,
    '-subscription-store': 0,
    '-subscription-response': 4,
  }[suffix]
  if (number === undefined || distance === undefined) return undefined
  return `${prefix}-${String(Number(number) + distance).padStart(10, '0')}`
}

function sideOf(table: Table, name: string): Side {
  table.sendFormer(true)
  table.sendAtOnce()
  const view = table.view()
  const numbers = table.flow.key === capturedKey ? keyNumbersAt.get(table.flow.sources[0]!) : undefined
  return {
    view: {
      stores: view.stores,
      open(context) {
        const find = view.open(context)
        return (key) => attemptAgain(context, () => find(key)) ?? NOT_FOUND
      },
    },
    keys: new Codec(name, table.flow.key),
    values: new Codec(name, table.flow.value),
    numbers,
    nearMisses: numbers && new NearMisses(numbers, name),
  }
}

function subscribing(own: Side, foreign: Side, keyOf: Mapper): Operator {
  return (context) => {
    const { taskId, forward } = context
    const partition = Number(taskId.split('_')[1])
    return ({ key, value: change, timestamp, headers }) => {
      const { value, former } = change as Change
      if (value === null && former === null) return
      const subscriber = { hash: hashOf(own.values.packNullable(value)), key: own.keys.pack(key), partition }
      function foreignKeyOf(row: unknown): unknown {
        const given = row === null ? null : keyOf(row, key)
        const foreignKey = foreign.numbers?.convert(given) ?? given
        // A key that its serde refuses is a failure of this row too.
        if (context.skipsFailures) foreign.keys.packNullable(foreignKey)
        return foreignKey
      }
      const to = attempt(context, () => foreignKeyOf(value)) ?? null
      const from = attemptAgain(context, () => foreignKeyOf(former)) ?? null
      if (from !== null && foreign.keys.pack(from) !== foreign.keys.packNullable(to))
        forward(recordOf(from, { ...subscriber, instruction: LEAVE }, timestamp, headers))
      forward(recordOf(to, { ...subscriber, instruction: JOIN }, timestamp, headers))
    }
  }
}

/** The key of a row is the foreign key with its length, and then the subscriber's key. */
function noting({ name, keys, values }: Layout): Operator {
  return (context) => {
    const rows = context.rows(name)
    return (record) => {
      const { instruction, key } = record.value as Subscription
      if (record.key !== null)
        rows.put(
          withLength(keys.pack(record.key)) + key,
          instruction < JOIN ? null : values.pack(record.value),
          record.timestamp,
        )
      if (instruction !== LEAVE) context.forward(record)
    }
  }
}

function answering(own: Side, foreign: Side): Operator {
  return (context) => {
    const find = foreign.view.open(context)
    return (record) => {
      const { instruction, hash, key } = record.value as Subscription
      const found = record.key === null || instruction < JOIN ? NOT_FOUND : find(record.key)
      if (record.key !== null && instruction >= JOIN) {
        foreign.nearMisses?.foreignKeys.measure(record.key)
        if (found.value === null) {
          context.countUnmatched()
          checkMiss(context, foreign, record.key, find)
        }
      }
      compareKeys(context, own, foreign, own, record.key)
      const answer: Answer = { hash, value: foreign.values.packNullable(found.value) }
      context.forward(
        recordOf(own.keys.unpack(key), answer, Math.max(record.timestamp, found.timestamp), record.headers),
      )
    }
  }
}

/** A process can convert a foreign key only once it has seen a key of the table. Releases up to 0.6 have converted none. */
function checkMiss(
  context: NodeContext,
  { numbers, nearMisses }: Side,
  key: unknown,
  find: (key: unknown) => Found,
): void {
  const converted = numbers?.convert(key) ?? key
  if (!Object.is(converted, key))
    context.refuse(
      `A join has looked for the foreign key ${shown(key)} in a table that writes this number as ${shown(converted)}, so its results lack rows. Reset the application. It then converts such keys.`,
      'foreign keys',
    )
  nearMisses?.missed(context, key, (other) => find(other).value !== null)
}

/** The string '7' never finds the row 7, nor the row whose key is the text of a JSON object. */
function compareKeys(context: NodeContext, own: Side, foreign: Side, from: Side, key: unknown): void {
  if (from.sampleKey !== undefined || key === null) return
  from.sampleKey = key
  from.warn = (message, subject) => context.warn(message, subject)
  const [wanted, present] = [own, foreign].map(({ sampleKey }) =>
    typeof sampleKey === 'string' && sampleKey.startsWith('{"')
      ? 'JSON'
      : (typeof sampleKey).replace('bigint', 'number'),
  )
  // The warning's token depends on its step, so the step must not depend on which key comes last.
  if (wanted !== present && ![wanted, present].includes('undefined'))
    own.warn!(
      `looks for the foreign key ${shown(own.sampleKey)} in a table with keys such as ${shown(foreign.sampleKey)}. Keys of different types never match, so let the function by return the table's type. Read Debezium's events with captured().`,
      `${wanted} ${present}`,
    )
}

/** Any number of rows may name one foreign row. So their answers come in portions, between which the task commits. */
function announcing(own: Side, foreign: Side, store: Layout): Operator {
  return (context) => {
    const rows = context.rows(store.name)
    const find = foreign.view.open(context)
    let headers: StreamRecord['headers'] = []

    function announce(
      foreignKey: Packed,
      value: Packed | null,
      timestamp: number,
      from = withLength(foreignKey),
    ): void {
      const next = withLength(foreignKey).replace(/([^\xff])\xff*$/, (_, byte: string) =>
        String.fromCharCode(byte.charCodeAt(0) + 1),
      )
      let bytes = 0
      for (const row of rows.range(from, next)) {
        if (row.key === next) return
        if (bytes >= PORTION_BYTES) {
          rows.put(UNFINISHED + foreignKey, row.key, timestamp)
          context.defer(resume)
          return
        }
        bytes += ANSWER_BYTES + (value?.length ?? 0)
        const { hash, key } = store.values.unpack(row.value) as Subscription
        context.forward(recordOf(own.keys.unpack(key), { hash, value }, timestamp, headers))
      }
    }

    function resume(): boolean {
      const [row] = rows.range(UNFINISHED)
      if (row === undefined) return false
      const foreignKey = row.key.slice(UNFINISHED.length)
      rows.put(row.key, null, row.timestamp)
      announce(
        foreignKey,
        foreign.values.packNullable(find(store.keys.unpack(foreignKey)).value),
        row.timestamp,
        row.value,
      )
      return true
    }

    let isChecked = false
    function checkStored(): void {
      if (isChecked || !foreign.numbers?.isKnown) return
      const keys = Iterator.from(rows.range('', UNFINISHED))
        .take(SAMPLE_ROWS)
        .map(({ key }) => store.keys.unpack(new FieldReader(store.name, key).nullable()!))
        .toArray()
      for (const key of keys) foreign.nearMisses?.foreignKeys.measure(key)
      for (const key of keys) if (find(key).value === null) checkMiss(context, foreign, key, find)
      isChecked = true
    }

    const [unfinished] = rows.range(UNFINISHED)
    if (unfinished !== undefined) context.defer(resume)
    checkStored()
    return (record) => {
      checkStored()
      compareKeys(context, own, foreign, foreign, record.key)
      if ((record.value as Change).value !== null) foreign.nearMisses?.rowArrived(context, record)
      headers = record.headers
      announce(
        store.keys.pack(record.key),
        foreign.values.packNullable((record.value as Change).value),
        record.timestamp,
      )
    }
  }
}

function resolving(own: Side, foreign: Side, kind: JoinKind, joiner: Joiner): Operator {
  return (context) => {
    const find = own.view.open(context)
    return (record) => {
      const { hash, value } = record.value as Answer
      const row = find(record.key).value
      if (hashOf(own.values.packNullable(row)) !== hash) return
      const hasResult = row !== null && (value !== null || kind !== 'join')
      context.forward(
        withValue(record, hasResult ? joiner(row, foreign.values.unpackNullable(value), record.key) : null),
      )
    }
  }
}
