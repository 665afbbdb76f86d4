/** Disks that are full, slow, stalled or replaced by empty ones, files that cannot be opened, log directories that fail, and bytes that change. */
import { type Begun, durationMs, type Fault, type Ground, runningOne } from './fault.ts'
import { between, pick } from './random.ts'
import { LOG_DIRECTORIES, type SimulatedBroker } from './simulated-broker.ts'
import type { Space } from './simulated-disk.ts'
import { REPLICATION_FACTOR } from './topics.ts'

const SLOW_MS = { least: 50, most: 4_000 }
const STALLED_MS = { least: 2_000, most: 25_000 }

type Victims = readonly SimulatedBroker[]

export function diskFaults(ground: Ground): readonly Fault[] {
  return [
    { name: 'full disk', weight: 2, harm: 'process', begin: (victims) => fill(ground, victims, 'full') },
    { name: 'short disk', weight: 1, harm: 'process', begin: (victims) => fill(ground, victims, 'short') },
    { name: 'slow disk', weight: 2, harm: 'process', begin: (victims) => slowDown(ground, victims) },
    { name: 'stalled disk', weight: 3, harm: 'process', begin: (victims) => stall(ground, victims) },
    {
      name: 'too many open files',
      weight: 2,
      harm: 'process',
      begin: (victims) => takeDescriptors(ground, victims),
    },
    {
      name: 'failing directory',
      weight: 2,
      harm: 'machine',
      begin: (victims) => failDirectory(ground, victims),
    },
    { name: 'empty disk', weight: 2, harm: 'machine', begin: (victims) => emptyDisk(ground, victims) },
    { name: 'damaged byte', weight: 3, harm: 'machines', begin: () => damage(ground) },
  ]
}

function fill(ground: Ground, victims: Victims, space: Space): Begun | undefined {
  const broker = pick(ground.world.random, victims)
  if (broker.disk.space !== 'ample') return undefined
  for (const { disk } of broker.machine) disk.space = space
  return {
    what: `the disk of broker ${broker.id} is ${space}`,
    forMs: durationMs(ground),
    mend: () => {
      for (const { disk } of broker.machine) disk.space = 'ample'
      for (const each of broker.machine) each.restartIfOffline()
    },
  }
}

function slowDown(ground: Ground, victims: Victims): Begun {
  const { random } = ground.world
  const { id, disk } = pick(random, victims)
  const mostMs = Math.round(between(random, SLOW_MS.least, SLOW_MS.most))
  disk.slowMs = mostMs
  return {
    what: `the disk of broker ${id} takes up to ${mostMs} ms`,
    forMs: durationMs(ground),
    mend: () => {
      disk.slowMs = undefined
    },
  }
}

/** No sync of a machine ends. Some of its brokers hang in a write later, when the kernel takes no more. */
function stall({ world, story }: Ground, victims: Victims): Begun | undefined {
  const { node, machine, disk } = pick(world.random, victims)
  if (disk.isStalled) return undefined
  const forMs = between(world.random, STALLED_MS.least, STALLED_MS.most)
  const mends = machine.map((broker) => {
    let hangs = false
    broker.disk.isStalled = true
    const cancel = world.after(between(world.random, 0, 2 * forMs), () => {
      story.tell(broker.id, 'hangs in a write')
      hangs = true
      broker.pause()
    })
    return () => {
      cancel()
      broker.disk.isStalled = false
      if (hangs) broker.continue()
    }
  })
  const mend = (): void => {
    for (const each of mends) each()
  }
  return { what: `the disk of node ${node} stalls`, forMs, mend }
}

/** Connections come and go, so some calls still get a descriptor. */
function takeDescriptors(ground: Ground, victims: Victims): Begun {
  const { random } = ground.world
  const broker = pick(random, victims)
  const share = pick(random, [0.1, 0.5, 1])
  broker.disk.descriptorShortage = share
  return {
    what: `broker ${broker.id} cannot open ${100 * share} % of its files`,
    forMs: durationMs(ground),
    mend: () => {
      broker.disk.descriptorShortage = 0
      broker.restartIfOffline()
    },
  }
}

function failDirectory(ground: Ground, victims: Victims): Begun | undefined {
  const broker = runningOne(ground, victims)
  if (broker === undefined) return undefined
  const directory = pick(ground.world.random, LOG_DIRECTORIES)
  broker.disk.fail(directory)
  broker.isHarmed = true
  return {
    what: `${directory} of broker ${broker.id} fails`,
    forMs: durationMs(ground),
    mend: () => {
      broker.disk.heal(broker.hasOfflineDirectory)
      broker.restartIfOffline()
    },
  }
}

/** Empties both log directories or one of them. */
function emptyDisk(ground: Ground, victims: Victims): Begun | undefined {
  const broker = runningOne(ground, victims)
  if (broker === undefined) return undefined
  const { random } = ground.world
  return loseDisk(ground, broker, random() < 0.5 ? LOG_DIRECTORIES : [pick(random, LOG_DIRECTORIES)])
}

/** An extra broker loses only its own folders. A first broker loses the folders of the whole node. */
function loseDisk(ground: Ground, broker: SimulatedBroker, lost: readonly string[]): Begun {
  broker.kill()
  for (const each of [broker, ...broker.extras]) {
    for (const directory of lost) each.disk.wipe(directory)
    each.isHarmed = true
  }
  return {
    what: `broker ${broker.id} is killed and loses ${lost.join(' and ')}`,
    forMs: durationMs(ground),
    mend: () => broker.start(),
  }
}

/** Damages a record of a leader while another replica must be copied from that leader. The third replica is intact, and stays. */
function damage(ground: Ground): Begun | undefined {
  const { world, quorum, brokers } = ground
  const { topics } = quorum.image
  const { name, partitions } = pick(world.random, [...topics.values()])
  const { index, leader, isr, removingReplicas } = pick(world.random, partitions)
  const damaged = brokers.find(({ id }) => id === leader)
  const other = brokers.find(({ id }) => id !== leader && isr.includes(id))
  const staying = isr.filter((id) => !removingReplicas.includes(id))
  const nodes = new Set(brokers.filter(({ id }) => staying.includes(id)).map(({ node }) => node))
  if (nodes.size < REPLICATION_FACTOR || damaged === undefined || other === undefined) return undefined
  const file = damaged.disk.damageBelow(LOG_DIRECTORIES.map((directory) => `${directory}/${name}-${index}`))
  if (file === undefined) return undefined
  damaged.isHarmed = true
  const { what, ...begun } = loseDisk(ground, other, LOG_DIRECTORIES)
  return { ...begun, what: `a byte of ${file} of broker ${leader} is wrong, and ${what}` }
}
