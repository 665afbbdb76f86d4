import { setImmediate as nextTurn } from 'node:timers/promises'

import type { Cluster } from '../../../client/cluster.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { Link } from '../../../console/snapshot/link.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const WITHOUT_ANSWERS = { connection: () => ({ request: () => new Promise(() => {}) }) } as unknown as Cluster

test.each([
  { turnMs: 50, seconds: 2 },
  { turnMs: 2_000, seconds: 16 },
])(
  'a console that runs every $turnMs ms waits $seconds s for a broker, because a login takes several turns',
  async ({ turnMs, seconds }) => {
    const time = new ManualClock()
    const clock: Clock = {
      now: () => time.now(),
      monotonicMs: () => time.monotonicMs(),
      sleep: (ms) => time.sleep(ms),
      after: (ms, action) => time.after(Math.max(ms, turnMs), action),
    }
    const link = new Link(WITHOUT_ANSWERS, clock, { host: '127.0.0.1', port: 9092 }, () => {})
    const startedMs = time.now()
    void link.pulse()
    while (link.silence === null) {
      time.advance(turnMs)
      await nextTurn()
    }
    expect(time.now() - startedMs).toBe(seconds * 1_000)
  },
)
