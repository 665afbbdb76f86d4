/** Disks that return to an older copy, which was taken while their brokers were stopped or running. */
import { generationsKey } from '../../broker/metadata/keys.ts'
import { GENERATION, type Generation } from '../../broker/storage/directories/generation-file.ts'
import { type Begun, type Fault, type Ground, until } from './fault.ts'
import { between, pick } from './random.ts'
import { LOG_DIRECTORIES, type SimulatedBroker } from './simulated-broker.ts'

const LASTS_MS = { least: 8_000, most: 20_000 }
const AGE_MS = { least: 0, most: 4_000 }
const DOWN_MS = { least: 100, most: 4_000 }

type Brokers = readonly SimulatedBroker[]

export function olderCopyFaults(ground: Ground): readonly Fault[] {
  return [
    { name: 'older copy', weight: 3, harm: 'machine', begin: (victims) => goBack(ground, victims, false) },
    {
      name: 'older copy while all are down',
      weight: 4,
      harm: 'machines',
      begin: (victims) => goBack(ground, victims, true),
    },
  ]
}

function goBack(ground: Ground, victims: Brokers, areAllDown: boolean): Begun | undefined {
  const { world, story, brokers } = ground
  const { random } = world
  const { machine, node } = pick(random, victims)
  if (!machine.every(({ isServing, isPaused }) => isServing && !isPaused)) return undefined
  const isStopped = random() < 0.5
  const directories = random() < 0.7 ? LOG_DIRECTORIES : [pick(random, LOG_DIRECTORIES)]
  let isOver = false

  async function play(): Promise<void> {
    if (isStopped) await stop(ground, machine[0]!)
    const copies = machine.map(({ disk }) => disk.backUp(directories))
    const hasAged = machine.map((broker) => watchGenerations(ground, broker))
    if (isStopped) machine[0]!.start()
    await world.sleep(between(random, AGE_MS.least, AGE_MS.most))
    // A younger copy is not noticed. That is harmless only while the other machines run.
    if (areAllDown) await until(ground, () => isOver || hasAged.every((has) => has()))
    if (isOver || (!areAllDown && ground.holdsAlone(machine[0]!))) return
    const down = areAllDown ? brokers.filter(({ id, node: own }) => id === own) : [machine[0]!]
    if (areAllDown) await takeAllDown(ground, down)
    else if (random() < 0.5) machine[0]!.cutPower()
    else machine[0]!.kill()
    story.tell('FAULT', `${directories.join(' and ')} of node ${node} went back`)
    for (const putBack of copies) putBack()
    for (const broker of machine) broker.isHarmed = true
    if (areAllDown) ground.diskWentBack(machine[0]!)
    for (const broker of down) world.after(between(random, DOWN_MS.least, DOWN_MS.most), () => broker.start())
  }

  void play()
  return {
    what: `a copy of the ${isStopped ? 'stopped' : 'running'} node ${node} is taken, and put back${areAllDown ? ' while all are down' : ''}`,
    forMs: between(random, LASTS_MS.least, LASTS_MS.most),
    mend: () => void (isOver = true),
  }
}

/** Returns a function that tells whether the quorum has later generations than the broker's disk has now. */
function watchGenerations({ quorum }: Ground, { id: brokerId, disk }: SimulatedBroker): () => boolean {
  const copied = LOG_DIRECTORIES.map(
    (path) => JSON.parse(String(disk.contentOf(`${path}/${GENERATION}`) ?? '{}')) as Generation,
  )
  return () => {
    const { entry } = quorum.wholeTree().changes.find(({ key }) => key === generationsKey(brokerId))!
    const { directories } = JSON.parse(entry!.value) as { directories: Record<string, Generation> }
    return copied.every(({ id, generation }) => (directories[id]?.generation ?? 0) > generation)
  }
}

/** The last machine that stops may be the only one in sync by then. */
async function takeAllDown(ground: Ground, firsts: Brokers): Promise<void> {
  const { random } = ground.world
  const way = pick(random, ['stop', 'stop', 'kill', ground.isDurable ? 'power' : 'kill'])
  const inOrder = firsts.map((broker) => ({ broker, at: random() })).toSorted((a, b) => a.at - b.at)
  for (const { broker } of inOrder) {
    if (way === 'stop') await stop(ground, broker)
    else if (way === 'kill') broker.kill()
    else broker.cutPower()
  }
}

/** Also resolves if another fault starts the broker again. */
function stop(ground: Ground, first: SimulatedBroker): Promise<void> {
  const { startedMs, machine } = first
  first.stop()
  return until(ground, () => first.startedMs !== startedMs || machine.every(({ isRunning }) => !isRunning))
}
