/** Which time brokers use to delete by age if the clocks of machines are wrong. */
import { BrokerClock, DOUBTED_FOR_MS } from '../../../common/runtime/broker-clock.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const SECOND_MS = 1_000
const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

class Machine {
  /** The machine's clock, which the test moves. */
  readonly clock = new ManualClock()
  broker = new BrokerClock(this.clock)

  /** How far the machine's clock is ahead of the time by which the broker deletes. */
  get aheadMs(): number {
    return this.clock.now() - this.broker.timeOfDay().surelyMs
  }

  restart(): void {
    this.broker = new BrokerClock(this.clock, this.broker.memory())
  }

  /** Restarts the broker with an empty disk. */
  forget(): void {
    this.broker = new BrokerClock(this.clock)
  }
}

let machines: Machine[]
beforeEach(() => {
  machines = [new Machine(), new Machine(), new Machine()]
})

/** Lets time pass on all machines. Real brokers exchange their times twice a second, these do it twice at the end. */
function pass(ms: number, talking: readonly Machine[] = machines): void {
  for (const { clock } of machines) clock.advance(ms)
  talk(talking)
  talk(talking)
}

function talk(talking: readonly Machine[]): void {
  for (const hearing of talking) {
    for (const telling of talking) {
      if (telling !== hearing) hearing.broker.hear(machines.indexOf(telling), telling.broker.tell())
    }
  }
}

const aheadMs = (): number[] => machines.map((machine) => machine.aheadMs)

describe('one broker', () => {
  let machine: Machine
  beforeEach(() => {
    machine = machines[0]!
  })

  test('uses the time of its machine', () => {
    machine.clock.advance(100 * DAY_MS)
    const nowMs = machine.clock.now()
    expect(machine.broker.timeOfDay()).toEqual({ nowMs, surelyMs: nowMs })
    expect(machine.broker.now()).toBe(nowMs)
    expect(machine.broker).toMatchObject({ aheadMs: 0, doubtedForMs: undefined })
  })

  test('ignores a jump ahead, and continues from the time before it', () => {
    machine.clock.advance(HOUR_MS)
    machine.clock.jump(8 * DAY_MS)
    expect(machine.aheadMs).toBe(8 * DAY_MS)
    machine.clock.advance(DAY_MS)
    expect(machine.aheadMs).toBe(8 * DAY_MS)
    expect(machine.broker.doubtedForMs).toBe(DOUBTED_FOR_MS - DAY_MS)
    expect(machine.broker.now()).toBe(machine.clock.now())
  })

  test('accepts a jump ahead after three days', () => {
    machine.clock.jump(8 * DAY_MS)
    expect(machine.aheadMs).toBe(8 * DAY_MS)
    machine.clock.advance(DOUBTED_FOR_MS - 1)
    expect(machine.aheadMs).toBe(8 * DAY_MS)
    machine.clock.advance(1)
    expect(machine.aheadMs).toBe(0)
  })

  test('trusts the clock again as soon as it is corrected', () => {
    machine.clock.jump(8 * DAY_MS)
    expect(machine.aheadMs).toBe(8 * DAY_MS)
    machine.clock.jump(-8 * DAY_MS + SECOND_MS)
    expect(machine.aheadMs).toBe(0)
    machine.clock.jump(8 * DAY_MS)
    expect(machine.aheadMs).toBe(8 * DAY_MS)
  })

  test('still doubts the rest of a jump that was undone only in part', () => {
    machine.clock.jump(DAY_MS)
    expect(machine.aheadMs).toBe(DAY_MS)
    machine.clock.jump(8 * DAY_MS)
    expect(machine.aheadMs).toBe(9 * DAY_MS)
    machine.clock.jump(-8.5 * DAY_MS)
    expect(machine.aheadMs).toBe(DAY_MS / 2)
  })

  test('follows a jump back and small corrections at once', () => {
    machine.clock.jump(-8 * DAY_MS)
    const nowMs = machine.clock.now()
    expect(machine.broker.timeOfDay()).toEqual({ nowMs, surelyMs: nowMs })
    machine.clock.jump(60 * SECOND_MS)
    expect(machine.aheadMs).toBe(0)
  })

  test('ignores a jump ahead that happened while it was down', () => {
    machine.clock.jump(8 * DAY_MS)
    machine.restart()
    expect(machine.aheadMs).toBe(8 * DAY_MS)
  })

  test('continues to doubt a jump after a restart, but not for longer', () => {
    machine.clock.jump(8 * DAY_MS)
    expect(machine.aheadMs).toBe(8 * DAY_MS)
    machine.clock.advance(DAY_MS)
    machine.restart()
    machine.clock.advance(DOUBTED_FOR_MS - DAY_MS - 1)
    expect(machine.aheadMs).toBe(8 * DAY_MS)
    machine.clock.advance(1)
    expect(machine.aheadMs).toBe(0)
  })

  test('lags behind by at most eight nights if it is off every night', () => {
    for (let day = 0; day < 30; day++) {
      machine.clock.jump(14 * HOUR_MS)
      machine.restart()
      machine.clock.advance(10 * HOUR_MS)
      expect(machine.aheadMs).toBeLessThanOrEqual(8 * 14 * HOUR_MS)
    }
  })
})

describe('three brokers', () => {
  test('a broker whose clock is ahead uses the time of the others', () => {
    machines[0]!.clock.jump(8 * DAY_MS)
    // The broker has not seen the jump.
    machines[0]!.forget()
    pass(SECOND_MS)
    expect(aheadMs()).toEqual([8 * DAY_MS, 0, 0])
    for (let day = 0; day < 10; day++) pass(DAY_MS)
    expect(aheadMs()).toEqual([8 * DAY_MS, 0, 0])
    machines[0]!.clock.jump(-8 * DAY_MS)
    expect(aheadMs()).toEqual([0, 0, 0])
  })

  test('a jump ahead on one machine is never accepted while the others disagree', () => {
    pass(SECOND_MS)
    machines[0]!.clock.jump(8 * DAY_MS)
    for (let day = 0; day < 10; day++) {
      pass(DAY_MS)
      expect(aheadMs()).toEqual([8 * DAY_MS, 0, 0])
    }
  })

  test('a suspended broker trusts its clock again once the others confirm it', () => {
    pass(SECOND_MS)
    const [suspended, ...others] = machines as [Machine, ...Machine[]]
    suspended.clock.jump(DAY_MS)
    for (const { clock } of others) clock.advance(DAY_MS)
    expect(suspended.aheadMs).toBe(DAY_MS)
    pass(SECOND_MS)
    expect(aheadMs()).toEqual([0, 0, 0])
    expect(suspended.broker.tell()).toBe(suspended.clock.now())
  })

  test('a jump ahead on all machines is accepted only after three days', () => {
    pass(SECOND_MS)
    for (const { clock } of machines) {
      clock.jump(8 * DAY_MS)
      pass(SECOND_MS)
    }
    expect(aheadMs()).toEqual([8 * DAY_MS, 8 * DAY_MS, 8 * DAY_MS])
    pass(DOUBTED_FOR_MS - 10 * SECOND_MS)
    expect(aheadMs()).toEqual([8 * DAY_MS, 8 * DAY_MS, 8 * DAY_MS])
    for (let second = 0; second < 10; second++) pass(SECOND_MS)
    expect(aheadMs()).toEqual([0, 0, 0])
  })

  test.each([0, 1, 2])(
    'a broker with new disks takes over the doubt of the other brokers: machine %i',
    (lost) => {
      pass(SECOND_MS)
      for (const { clock } of machines) clock.jump(8 * DAY_MS)
      machines[lost]!.forget()
      pass(SECOND_MS)
      expect(aheadMs()).toEqual([8 * DAY_MS, 8 * DAY_MS, 8 * DAY_MS])
      machines[lost]!.restart()
      pass(DOUBTED_FOR_MS - 10 * SECOND_MS)
      expect(aheadMs()).toEqual([8 * DAY_MS, 8 * DAY_MS, 8 * DAY_MS])
      for (let second = 0; second < 10; second++) pass(SECOND_MS)
      expect(aheadMs()).toEqual([0, 0, 0])
    },
  )

  test('a broker with new disks takes over the doubt even if it restarts first', () => {
    pass(SECOND_MS)
    for (const { clock } of machines) clock.jump(8 * DAY_MS)
    machines[0]!.forget()
    machines[0]!.restart()
    pass(SECOND_MS)
    expect(aheadMs()).toEqual([8 * DAY_MS, 8 * DAY_MS, 8 * DAY_MS])
  })

  test('a broker with new disks takes over the doubt even if it first gets a response without a time', () => {
    pass(SECOND_MS)
    for (const { clock } of machines) clock.jump(8 * DAY_MS)
    machines[0]!.forget()
    machines[0]!.broker.hear(2, -1)
    machines[1]!.broker.hear(0, machines[0]!.broker.tell())
    pass(SECOND_MS)
    expect(aheadMs()).toEqual([8 * DAY_MS, 8 * DAY_MS, 8 * DAY_MS])
  })

  test('a broker that only the others have shown to be ahead still knows that after a restart', () => {
    pass(SECOND_MS)
    machines[0]!.clock.jump(8 * DAY_MS)
    machines[0]!.forget()
    pass(SECOND_MS)
    machines[0]!.restart()
    expect(aheadMs()).toEqual([8 * DAY_MS, 0, 0])
    machines[0]!.clock.jump(-8 * DAY_MS)
    expect(aheadMs()).toEqual([0, 0, 0])
  })

  test('two brokers that were off accept the time of the third', () => {
    for (const machine of machines.slice(1)) {
      machine.clock.jump(DAY_MS)
      machine.restart()
    }
    machines[0]!.clock.advance(DAY_MS)
    pass(SECOND_MS)
    expect(aheadMs()).toEqual([0, 0, 0])
  })

  test('a broker whose clock is behind writes the time of the others, but deletes by its own', () => {
    machines[0]!.clock.jump(-8 * DAY_MS)
    pass(SECOND_MS)
    expect(aheadMs()).toEqual([0, 0, 0])
    expect(machines.map(({ broker }) => broker.aheadMs)).toEqual([-8 * DAY_MS, 0, 0])
    expect(machines[0]!.broker.now()).toBe(machines[1]!.clock.now())
    expect(machines[0]!.broker.tell()).toBe(machines[0]!.clock.now())
    machines[0]!.clock.jump(8 * DAY_MS)
    expect(machines[0]!.broker.now()).toBe(machines[1]!.clock.now())
    expect(aheadMs()).toEqual([0, 0, 0])
  })

  test('the earlier time counts if two brokers disagree', () => {
    machines[0]!.clock.jump(8 * DAY_MS)
    machines[0]!.forget()
    pass(SECOND_MS, machines.slice(0, 2))
    expect(aheadMs()).toEqual([8 * DAY_MS, 0, 0])
    expect(machines[1]!.broker.now()).toBe(machines[1]!.clock.now())
  })

  test('an isolated broker continues from the times that it heard last', () => {
    machines[0]!.clock.jump(8 * DAY_MS)
    machines[0]!.forget()
    pass(SECOND_MS)
    pass(DAY_MS, machines.slice(1))
    expect(aheadMs()).toEqual([8 * DAY_MS, 0, 0])
  })

  test('a message without a time has no effect', () => {
    machines[0]!.broker.hear(2, -1)
    expect(machines[0]!.aheadMs).toBe(0)
  })
})

describe('a node with several brokers', () => {
  const nodes = { own: 1, of: (id: number) => id % 1000 }
  const clockOf = (clock: ManualClock): BrokerClock => new BrokerClock(clock, undefined, nodes)

  test('does not confirm its own jump', () => {
    const clock = new ManualClock()
    const broker = clockOf(clock)
    clock.jump(8 * DAY_MS)
    // This broker has started after the jump.
    broker.hear(1001, clock.now())
    expect(broker.aheadMs).toBe(8 * DAY_MS)
  })

  test('passes its doubt on to a new broker', () => {
    const clock = new ManualClock()
    const broker = clockOf(clock)
    broker.hear(1001, -(clock.now() - 8 * DAY_MS))
    expect(broker.aheadMs).toBe(8 * DAY_MS)
  })

  test('has one vote', () => {
    const clock = new ManualClock()
    const broker = clockOf(clock)
    for (const id of [2, 1002, 2002, 3002]) broker.hear(id, clock.now() + 8 * DAY_MS)
    broker.hear(3, clock.now())
    expect(broker.aheadMs).toBe(0)
  })
})
