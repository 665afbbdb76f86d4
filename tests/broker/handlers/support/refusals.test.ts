import { Refusals } from '../../../../broker/handlers/support/refusals.ts'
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
