/** Broker processes that are killed, stopped or paused. */
import { type Begun, durationMs, type Fault, type Ground, runningOne } from './fault.ts'
import { between, pick } from './random.ts'
import type { SimulatedBroker } from './simulated-broker.ts'

const LOOK_AGAIN_MS = 500
/** Within this time a new leader has taken over, and some followers may not follow it yet. */
const IN_OFFICE_MS = { least: 10, most: 500 }
const LOOK_FOR_SUCCESSOR_MS = 20

export function processFaults(ground: Ground): readonly Fault[] {
  return [
    { name: 'kill', weight: 4, harm: 'process', begin: (victims) => kill(ground, victims) },
    { name: 'kill in a write', weight: 2, harm: 'process', begin: (victims) => killInWrite(ground, victims) },
    { name: 'stop', weight: 3, harm: 'process', begin: (victims) => stop(ground, victims) },
    { name: 'pause', weight: 4, harm: 'process', begin: (victims) => pause(ground, victims) },
    { name: 'successor', weight: 3, harm: 'process', befallsAll: true, begin: () => killSuccessor(ground) },
  ]
}

function kill(ground: Ground, victims: readonly SimulatedBroker[]): Begun | undefined {
  const broker = runningOne(ground, victims)
  if (broker === undefined) return undefined
  broker.kill()
  return { what: `kill -9 of broker ${broker.id}`, forMs: durationMs(ground), mend: () => broker.start() }
}

function killInWrite(ground: Ground, victims: readonly SimulatedBroker[]): Begun | undefined {
  const broker = runningOne(ground, victims)
  if (broker === undefined) return undefined
  broker.killInNextWrite()
  return {
    what: `kill -9 of broker ${broker.id} at its next write`,
    forMs: durationMs(ground),
    mend: () => {
      broker.disk.onNextWrite = undefined
      broker.start()
    },
  }
}

function stop(ground: Ground, victims: readonly SimulatedBroker[]): Begun | undefined {
  const broker = runningOne(ground, victims)
  if (broker === undefined) return undefined
  broker.stop()
  const { startedMs } = broker
  const start = (): void => {
    // Another fault has started it. Whoever stops it next must find it stopped.
    if (broker.startedMs !== startedMs) return
    if (broker.isRunning) ground.world.after(LOOK_AGAIN_MS, start)
    else broker.start()
  }
  return { what: `SIGTERM of broker ${broker.id}`, forMs: durationMs(ground), mend: start }
}

function pause(ground: Ground, victims: readonly SimulatedBroker[]): Begun | undefined {
  const broker = runningOne(ground, victims)
  if (broker === undefined) return undefined
  broker.pause()
  return { what: `SIGSTOP of broker ${broker.id}`, forMs: durationMs(ground), mend: () => broker.continue() }
}

/** Kills the leader of a partition, of a user's topic or an internal one, and soon afterwards the next leader. */
function killSuccessor(ground: Ground): Begun | undefined {
  const { world, quorum, brokers, story } = ground
  const { topics } = quorum.image
  const { name, partitions } = pick(world.random, [...topics.values()])
  const { index, leader } = pick(world.random, partitions)
  const first = brokers.find(({ id, isRunning }) => id === leader && isRunning)
  if (first === undefined) return undefined
  const dead = [first]
  first.kill()
  let isOver = false
  const look = (): void => {
    const next = quorum.image.topics.get(name)?.partitions[index]?.leader ?? -1
    const successor = brokers.find(({ id }) => id === next && id !== leader)
    if (isOver) return
    if (successor === undefined) return void world.after(LOOK_FOR_SUCCESSOR_MS, look)
    world.after(between(world.random, IN_OFFICE_MS.least, IN_OFFICE_MS.most), () => {
      if (isOver) return
      story.tell('FAULT', `kill -9 of broker ${successor.id}, which leads ${name}-${index} now`)
      dead.push(successor)
      successor.kill()
    })
  }
  look()
  return {
    what: `kill -9 of broker ${leader}, which leads ${name}-${index}, and of the next one`,
    forMs: durationMs(ground),
    mend: () => {
      isOver = true
      for (const broker of dead) broker.start()
    },
  }
}
