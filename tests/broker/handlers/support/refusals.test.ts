import { Refusals } from '../../../../broker/handlers/support/refusals.ts'
import { deniedProblems, refusalProblems } from '../../../../diagnosis/refusal-problems.ts'
import { COMPANION_NAMES } from '../../../../provision/cluster-file/companions/list.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const REFUSED = { error: 'POLICY_VIOLATION', api: 'Produce', topic: 'orders', address: '10.0.0.7' }
const every = (seconds: number, times: number): number[] => Array.from({ length: times }, () => seconds)
const clock = new ManualClock()
let refusals: Refusals

function changeTopics(...names: string[]): void {
  const unchanged = { controllerChanged: false, brokerConfigsChanged: false, clientQuotasChanged: false }
  refusals.noteChange({ topics: new Set(names), brokers: new Set(), ...unchanged })
}

function refuseAfter(pauses: readonly number[], more = {}): void {
  for (const seconds of pauses) {
    clock.advance(seconds * 1000)
    refusals.add({ ...REFUSED, clientId: `pod-${clock.now()}`, ...more })
  }
}

beforeEach(() => {
  refusals = new Refusals(clock)
})

test.each([
  ['a minute of retries', 1, every(1, 61), {}],
  ['less than a minute', 0, every(0.1, 590), {}],
  ['a job that fails every two minutes', 1, every(120, 5), {}],
  ['two bursts', 0, [...every(1, 20), 100, ...every(1, 20)], {}],
  ['leaders that move in a rolling restart', 0, every(20, 30), { error: 'NOT_LEADER_OR_FOLLOWER' }],
  ['a client that never finds the leader', 1, every(1, 61), { error: 'NOT_LEADER_OR_FOLLOWER' }],
  ['services that stop in a handshake', 0, every(20, 30), { error: 'TLS_ABANDONED' }],
  ['a moment without replicas at each restart', 0, every(20, 30), { error: 'NOT_ENOUGH_REPLICAS' }],
  ['a follower', 0, every(1, 61), { clientId: 'broker-2' }],
])('%s: %d reported', (_, count, pauses, more) => {
  refuseAfter(pauses, more)
  expect(refusals.lasting()).toHaveLength(count)
})

test.each(COMPANION_NAMES)('the service %s may wait for its password or its topic', (name) => {
  refuseAfter(every(1, 61), { user: `brokerkit-${name}` })
  refuseAfter(every(1, 61), { clientId: `brokerkit-${name}` })
  expect(refusals.lasting()).toEqual([])
})

test('only a change that bears on a refusal makes it doubtful, and then two missed attempts end it', () => {
  refuseAfter(every(30, 5))
  changeTopics()
  changeTopics('clicks')
  expect(refusals.lasting()).toMatchObject([{ mayBeOver: false }])
  changeTopics('orders')
  clock.advance(60_000)
  expect(refusals.lasting()).toMatchObject([{ mayBeOver: true }])
  clock.advance(1)
  expect([refusals.lasting(), refusals.paused()]).toEqual([[], []])
})

test('a client that backs off for five minutes has only paused', () => {
  const sinceMs = clock.now() + 1000
  refuseAfter(every(1, 85))
  clock.advance(300_000)
  expect([refusals.lasting(), refusals.paused()]).toMatchObject([[], [{ sinceMs }]])
  refuseAfter([1])
  expect(refusals.lasting()).toMatchObject([{ sinceMs }])
})

test('a job with a new group at each start', () => {
  for (let at = 0; at < 14; at++) refuseAfter([6], { group: `job-${at}` })
  expect(refusals.lasting()).toMatchObject([{ group: 'job-13', hasManyNames: true }])
})

test('thousands of long names give a short report, and hide no other error', () => {
  for (let round = 0; round < 5; round++) {
    for (let at = 0; at < 2000; at++) refusals.add({ ...REFUSED, topic: String(at).padEnd(30_000, 'x') })
    refuseAfter([20], { error: 'INVALID_RECORD' })
  }
  expect(refusals.lasting()[1]!.error).toBe('INVALID_RECORD')
  expect(JSON.stringify(refusals.lasting()).length).toBeLessThan(30_000)
})

describe('three brokers', () => {
  const PLACE = { kind: 'hosts', nodes: [] } as const
  const ORDERS = ['POLICY_VIOLATION:orders']
  const DENIED = { error: 'TOPIC_AUTHORIZATION_FAILED', user: 'shop' }
  let brokers: Refusals[]
  const reports = () =>
    brokers.map((one, broker) => ({ broker, refusals: one.lasting(), recent: one.recent() }))
  const found = () => refusalProblems(reports(), PLACE, {}).map(({ about }) => about)

  /** The brokers refuse in turn. Returns each subject that had a finding at any time. */
  function spread(pauses: readonly number[], more: (at: number) => object = () => ({})): unknown[] {
    const subjects = pauses.flatMap((seconds, at) => {
      refusals = brokers[at % 3]!
      refuseAfter([seconds], more(at))
      return found()
    })
    return [...new Set(subjects)]
  }

  beforeEach(() => {
    brokers = [1, 2, 3].map(() => new Refusals(clock))
  })

  test.each([
    ['eight writes in 80 s', every(10, 8), {}, ORDERS],
    ['a job that fails every two minutes', every(120, 5), {}, ORDERS],
    ['ten minutes of retries', every(2, 300), {}, ORDERS],
    ['four attempts that each reach all brokers', every(30, 4).flatMap((pause) => [pause, 0, 0]), {}, []],
    ['two bursts', [...every(1, 20), 100, ...every(1, 20)], {}, []],
    ['leaders that move in a rebalance', every(5, 60), { error: 'NOT_LEADER_OR_FOLLOWER' }, []],
  ])('%s', (_, pauses, more, subjects) => {
    expect(spread(pauses, () => more)).toEqual(subjects)
    clock.advance(241_000)
    expect(found()).toEqual([])
  })

  test('a new group at each start is one finding', () => {
    expect(spread(every(10, 30), (at) => ({ group: `job-${at}` }))).toEqual(['POLICY_VIOLATION'])
  })

  test('an earlier refusal for another topic causes no second finding', () => {
    expect(spread(every(2, 90), (at) => (at < 4 ? { topic: 'clicks' } : {}))).toEqual(ORDERS)
  })

  test('a broker that counts the topic among many names causes no second finding', () => {
    const both = [false, true].map((hasManyNames, broker) => ({
      broker,
      refusals: [{ ...REFUSED, sinceMs: 0, mayBeOver: false, hasManyNames }],
    }))
    expect(refusalProblems(both, PLACE, {})).toHaveLength(1)
  })

  test.each([
    ['INVALID_PRODUCER_EPOCH', 'the same transactional id'],
    ['UNKNOWN_MEMBER_ID', 'max.poll.interval.ms'],
    ['UNKNOWN_TOPIC_OR_PARTITION', 'deleted'],
  ])('%s without a message is explained', (error, cause) => {
    const lasting = [{ ...REFUSED, error, sinceMs: 0, mayBeOver: false, hasManyNames: false }]
    expect(refusalProblems([{ broker: 1, refusals: lasting }], PLACE, {})[0]!.cause).toContain(cause)
  })

  test.each([
    [['max.connections.per.ip'], undefined],
    [['max.connections.per.ip', 'max.connections'], 'critical'],
    [['open files'], 'critical'],
  ])('connections that are refused at the limits %j have the severity %s', (limits, severity) => {
    const refused = { error: 'CONNECTION_REFUSED', address: '10.0.0.7', sinceMs: 0, mayBeOver: false }
    const lasting = limits.map((limit) => ({ ...refused, reason: `the limit ${limit} is reached.` }))
    const [problem] = refusalProblems([{ broker: 1, refusals: lasting }], PLACE, {})
    expect(problem!.severity).toBe(severity)
    expect(problem!.cause).toContain(`${limits.at(-1)} is reached`)
  })

  test('one refused permission is a notice for an hour, and a lasting one is only a warning', () => {
    spread([0], () => ({ ...DENIED, right: { operation: 'write', type: 'Topic', name: 'orders' } }))
    clock.advance(59 * 60_000)
    expect(deniedProblems(reports(), PLACE, {})[0]!.text).toMatch(
      'User:shop was not allowed to write Topic "orders". The last refusal was 59 min ago',
    )
    clock.advance(60_000)
    expect(deniedProblems(reports(), PLACE, {})).toEqual([])
    expect(spread(every(10, 8), () => DENIED)).toHaveLength(1)
    expect(deniedProblems(reports(), PLACE, {})).toEqual([])
  })
})

describe('a batch that is out of order', () => {
  /** The words of storage/log/producer-state.ts. */
  const outOfOrder = (sent: number, expected: number) => ({
    error: 'OUT_OF_ORDER_SEQUENCE_NUMBER',
    reason: `producer 7 of epoch 0 sent sequence ${sent}, expected ${expected}`,
  })

  test('is no problem while its producer gets on', () => {
    for (let at = 0; at < 3000; at += 10)
      for (const sent of [1, 2]) refuseAfter([1], outOfOrder(at + sent, at))
    expect([refusals.lasting(), refusals.recent()]).toEqual([[], []])
  })

  test('is reported if the broker keeps expecting the same batch, also among healthy producers', () => {
    for (let at = 1; at <= 125; at++) {
      refuseAfter([1], outOfOrder(at, 0))
      refuseAfter([0], outOfOrder(at + 1, at))
    }
    const problems = refusalProblems(
      [{ broker: 1, refusals: refusals.lasting() }],
      { kind: 'hosts', nodes: [] },
      {},
    )
    expect(problems).toMatchObject([
      {
        text: expect.stringContaining('expected 0'),
        command: expect.stringMatching(/^restart the application/),
      },
    ])
  })
})
