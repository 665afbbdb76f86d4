/**
 * Shares the tasks among the processes, as a pure function. Each process gets the same number of tasks, give or take one, in all and of
 * each sub-topology. A task moves only to a process whose copy of its state is close. Until then, that process warms its copy up.
 */

export interface TaskGroup {
  readonly tasks: readonly string[]
  readonly hasState: boolean
}

export interface Copy {
  /** The sum of its offsets in the changelogs. */
  readonly offset: number
  /** The process runs the task, or follows its changelogs closely. */
  readonly isWarm: boolean
}

export interface Candidate {
  readonly host: string
  readonly owned: readonly string[]
  /** By task. */
  readonly copies: Readonly<Record<string, Copy>>
}

export interface Duties {
  readonly active: string[]
  /** The process starts a rebalance once these copies are close. */
  readonly warmups: string[]
  readonly standbys: string[]
}

interface Hand extends Candidate, Duties {
  /** The number of tasks that it will have in the end. */
  targets: number
}

/** Returns the duties in the order of the candidates. */
export function assignTasks(
  groups: readonly TaskGroup[],
  candidates: readonly Candidate[],
  { standbys, acceptableLag }: { readonly standbys: number; readonly acceptableLag: number },
): Duties[] {
  const hands = candidates.map((one): Hand => ({ ...one, active: [], warmups: [], standbys: [], targets: 0 }))
  const owners = new Map(hands.flatMap((hand) => hand.owned.map((task) => [task, hand])))
  for (const { tasks } of best(groups, ({ hasState }) => [hasState]))
    for (const [task, target] of targetsOf(tasks, hands, owners)) {
      const end = Math.max(...hands.map((hand) => offsetOf(hand, task)))
      const close = hands.filter((hand) => isWarm(hand, task) || end - offsetOf(hand, task) <= acceptableLag)
      const runner = best(close, (hand) => [
        hand === target,
        hand === owners.get(task),
        -hand.active.length,
      ])[0]!
      runner.active.push(task)
      if (runner !== target) target.warmups.push(task)
    }
  addStandbys(
    groups.flatMap(({ tasks, hasState }) => (hasState ? tasks : [])),
    hands,
    standbys,
  )
  return hands.map(({ active, warmups, standbys }) => ({ active, warmups, standbys }))
}

/** Where the tasks of one sub-topology belong. A process gives up a task only if it has too many. */
function targetsOf(
  tasks: readonly string[],
  hands: readonly Hand[],
  owners: ReadonlyMap<string, Hand>,
): Map<string, Hand> {
  const targets = new Map(tasks.flatMap((task) => (owners.has(task) ? [[task, owners.get(task)!]] : [])))
  const owned = (hand: Hand): number => tasks.filter((task) => owners.get(task) === hand).length
  const copied = (hand: Hand): number => tasks.filter((task) => offsetOf(hand, task) > 0).length
  const room = new Map<Hand, number>()
  for (const [rank, hand] of best(hands, (one) => [-one.targets, owned(one), copied(one)]).entries()) {
    const quota = Math.floor(tasks.length / hands.length) + (rank < tasks.length % hands.length ? 1 : 0)
    hand.targets += quota
    room.set(hand, quota - owned(hand))
  }
  const moves = hands
    .filter((hand) => room.get(hand)! > 0)
    .flatMap((hand) => tasks.map((task) => ({ hand, task })))
  for (const { hand, task } of best(moves, (move) => [
    isWarm(move.hand, move.task),
    offsetOf(move.hand, move.task),
  ])) {
    const giver = targets.get(task)
    if (room.get(hand) === 0 || (giver !== undefined && room.get(giver)! >= 0)) continue
    if (giver !== undefined) room.set(giver, room.get(giver)! + 1)
    room.set(hand, room.get(hand)! - 1)
    targets.set(task, hand)
  }
  return targets
}

function addStandbys(tasks: readonly string[], hands: readonly Hand[], wanted: number): void {
  const count = Math.min(wanted, hands.length - 1)
  const fairShare = Math.ceil((tasks.length * count) / hands.length)
  for (const task of tasks)
    for (const holders = hands.filter(({ active }) => active.includes(task)); holders.length <= count;) {
      const [next] = best(
        hands.filter((hand) => !holders.includes(hand)),
        (hand) => [
          holders.every(({ host }) => host !== hand.host),
          hand.standbys.length < fairShare,
          isWarm(hand, task),
          offsetOf(hand, task),
          -hand.standbys.length,
        ],
      )
      next!.standbys.push(task)
      holders.push(next!)
    }
}

function offsetOf({ copies }: Candidate, task: string): number {
  return copies[task]?.offset ?? 0
}

function isWarm({ copies }: Candidate, task: string): boolean {
  return copies[task]?.isWarm ?? false
}

/** Sorts the highest first. A later score decides only between equal earlier ones. */
function best<T>(items: readonly T[], scoresOf: (item: T) => readonly (number | boolean)[]): T[] {
  return items
    .map((item) => ({ item, scores: scoresOf(item).map(Number) }))
    .sort((a, b) => b.scores.reduce((order, score, index) => order || score - a.scores[index]!, 0))
    .map(({ item }) => item)
}
