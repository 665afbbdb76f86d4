/** Machines that lose power, at once or after a while of other trouble. */
import { type Begun, durationMs, type Fault, type Ground } from './fault.ts'
import { cutFromBrokers } from './network-faults.ts'
import { between, pick } from './random.ts'
import type { SimulatedBroker } from './simulated-broker.ts'

/** From less than `replica.lag.time.max.ms` to more. */
const IN_TROUBLE_MS = { least: 1_000, most: 9_000 }
const DARK_MS = { least: 100, most: 5_000 }

export function machineFaults(ground: Ground): readonly Fault[] {
  return [
    { name: 'power cut', weight: 3, harm: 'machine', begin: (victims) => cutPower(ground, victims) },
    { name: 'reset', weight: 6, harm: 'machine', begin: (victims) => reset(ground, victims) },
    {
      name: 'power cut everywhere',
      weight: 3,
      harm: 'machines',
      begin: (victims) => cutAllPower(ground, victims),
    },
  ]
}

/** Strikes also a machine whose broker is dead. The machine's memory may still hold unsynced writes of that broker. */
function cutPower(ground: Ground, victims: readonly SimulatedBroker[]): Begun {
  const broker = pick(ground.world.random, victims)
  broker.cutPower()
  return { what: `power cut of broker ${broker.id}`, forMs: durationMs(ground), mend: () => broker.start() }
}

/** Cuts the power of all machines. They come back one after another. */
function cutAllPower(ground: Ground, victims: readonly SimulatedBroker[]): Begun {
  const { world } = ground
  for (const broker of victims) if (broker.id === broker.node) broker.cutPower()
  ground.powerWentEverywhere()
  return {
    what: 'power cut everywhere',
    forMs: between(world.random, DARK_MS.least, DARK_MS.most),
    mend: () => {
      for (const broker of victims) world.after(between(world.random, 0, DARK_MS.most), () => broker.start())
    },
  }
}

/** An operator finds a sick machine and resets it. The machine is well when it is back. */
function reset(ground: Ground, victims: readonly SimulatedBroker[]): Begun {
  const { world } = ground
  const broker = pick(world.random, victims)
  const isCut = world.random() < 0.7
  const mend = isCut ? cutFromBrokers(ground, broker) : () => broker.continue()
  if (!isCut) broker.pause()
  const forMs = between(world.random, IN_TROUBLE_MS.least, IN_TROUBLE_MS.most)
  const cancel = world.after(forMs, () => {
    if (ground.holdsAlone(broker)) return
    ground.story.tell('FAULT', `reset of broker ${broker.id}`)
    broker.cutPower()
  })
  return {
    what: `broker ${broker.id} ${isCut ? 'cut from the others' : 'stands still'} until it is reset`,
    forMs: forMs + between(world.random, DARK_MS.least, DARK_MS.most),
    mend: () => {
      cancel()
      mend()
      broker.start()
    },
  }
}
