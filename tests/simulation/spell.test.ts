/** Shows which faults may strike together, whatever the kind of the spell. */
import type { Fault, Harm } from './fault.ts'
import { seededRandom } from './random.ts'
import type { SimulatedBroker } from './simulated-broker.ts'
import { Spell } from './spell.ts'

const brokers = [1, 2, 3].map((id) => {
  const machine: SimulatedBroker[] = []
  machine.push({ id, machine } as unknown as SimulatedBroker)
  return machine[0]!
})

function fault(harm: Harm, options: { befallsAll?: true } = {}): Fault {
  return { name: harm, weight: 1, harm, begin: () => undefined, ...options }
}

/** The ids of the brokers that faults of each harm may strike, for many spells. */
function spells(holdsAlone: (broker: SimulatedBroker) => boolean = () => false): Record<Harm, number[]>[] {
  return Array.from({ length: 50 }, (_unused, seed) => {
    const spell = new Spell({ random: seededRandom(seed), brokers, nowMs: 0, holdsAlone })
    const ids = (harm: Harm): number[] => spell.victims(fault(harm), 0).map(({ id }) => id)
    return { none: ids('none'), process: ids('process'), machine: ids('machine'), machines: ids('machines') }
  })
}

test('a spell that destroys the data of one machine spares all others', () => {
  const harmed = spells().filter(({ machine }) => machine.length > 0)
  expect(harmed.length).toBeGreaterThan(5)
  for (const { process, machine, machines } of harmed) {
    expect(machine).toHaveLength(1)
    expect(process).toEqual(machine)
    expect(machines).toEqual([])
  }
})

test('a fault that harms the data of several machines strikes once and alone', () => {
  const harmed = spells().filter(({ machines }) => machines.length > 0)
  expect(harmed.length).toBeGreaterThan(0)
  for (const { process, machine } of harmed) expect([...process, ...machine]).toEqual([])
  for (let seed = 0; seed < 50; seed += 1) {
    const spell = new Spell({ random: seededRandom(seed), brokers, nowMs: 0, holdsAlone: () => false })
    spell.struck(fault('machines'))
    expect(spell.victims(fault('machines'), 0)).toEqual([])
  }
})

test('a spell never destroys the data of a machine that may hold the only copy of a record', () => {
  expect(spells(() => true).flatMap(({ machine }) => machine)).toEqual([])
})

test('a spell stops adding harmful faults after some seconds', () => {
  const spell = new Spell({ random: seededRandom(1), brokers, nowMs: 0, holdsAlone: () => false })
  expect(spell.victims(fault('process'), 60_000)).toEqual([])
  expect(spell.victims(fault('none'), 60_000)).toEqual(brokers)
})
