/** `pause` and `resume`. */
import { LATEST } from '../../client/admin/offsets.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { listed, shellWord } from '../../common/runtime/words.ts'
import { measureLag } from '../lag.ts'
import { type NoteUpdate, postponed } from '../notes.ts'
import { command as commandText } from '../problems.ts'
import { heldChanges, runningNodes } from '../status.ts'
import { offsetsOf } from '../topic-admin.ts'
import { standstillAfter } from '../topic-problems.ts'
import { hasEnded, isLinked, isMirrored, namesOf } from '../topics.ts'
import { type CommandContext, setState } from './context.ts'
import { learnChanges, refuseHeld } from './keep.ts'
import { recopy } from './recopy.ts'
import type { SteerReport } from './reports.ts'

export async function pause({ mirror, command, snapshot, chosen }: CommandContext): Promise<SteerReport> {
  const topics = namesOf(chosen.filter(({ state }) => state === 'copying' || state === 'paused'))
  const problems = await setState(mirror, topics, 'paused')
  // A full disk is a reason to pause, and it refuses notes.
  await mirror.store
    .write(
      ['survey', '', await measureLag(mirror, snapshot)],
      ...(command.topics ? [] : standstillAfter(mirror, snapshot, topics, 'pause')),
    )
    .catch(() => {})
  return {
    topics,
    problems,
    remarks: [
      'Retention and compaction continue in both clusters. The held changes wait.',
      `To continue copying: ${commandText('resume')}${command.topics ? ` --topics ${shellWord(command.topics.join())}` : ''}`,
    ],
  }
}

export async function resume(context: CommandContext): Promise<SteerReport> {
  const { mirror, command, snapshot, chosen } = context
  if (command.recopy && !command.topics?.length)
    throw new ConfigError('--recopy deletes topics here, so it needs --topics.')
  if (snapshot.sourceFailure && (command.recopy || command.acceptLoss))
    return { topics: [], problems: [snapshot.sourceFailure.problem], remarks: [] }
  if (command.recopy) return recopy(context)
  const topics = namesOf(chosen.filter(isMirrored))
  if (command.acceptLoss) await acceptLoss(context)
  const unseen = command.keep ? await learnChanges(context) : []
  const held = heldChanges(mirror, new Set(topics)).map(({ what }) => what)
  const problems = command.keep ? await refuseHeld(context, topics) : []
  await restartDelays(context)
  if (!command.topics || chosen.some(({ state }) => state === 'waiting' || state === 'closing'))
    await mirror.store.write(['standstill', '', null])
  problems.push(...(await setState(mirror, topics, 'copying')))
  const still = new Set(heldChanges(mirror, new Set(topics)).map(({ what }) => what))
  if (problems.length === 0)
    await mirror.store.write(...topics.map((name): NoteUpdate => ['ended', name, null]))
  const lasting = new Set(command.acceptLoss ? ['diverged'] : ['diverged', 'overtaken', 'missed-tombstones'])
  const stops = [...runningNodes(mirror).values()]
    .flatMap((node) => node.problems)
    .filter(({ kind, topic }) => lasting.has(kind) && topics.includes(topic!))
  const ended = namesOf(chosen.filter(hasEnded))
  return {
    topics,
    problems: [...problems, ...chosen.filter(isMirrored).flatMap((pair) => pair.problem ?? []), ...stops],
    remarks: [
      ...unseen,
      ...held.map(
        (what) =>
          `${what} ${still.has(what) ? 'The mirror follows after its delay. To refuse that, add --keep.' : 'The mirror will not follow.'}`,
      ),
      ...(ended.length > 0 ? [`The mirror of ${listed(ended)} has ended, and does not resume.`] : []),
    ],
  }
}

/** The loss reaches up to the source's present ends. A topic without lag has none. */
async function acceptLoss({ mirror: { source, target, store }, chosen }: CommandContext): Promise<void> {
  const linked = chosen.filter(isLinked)
  const theirs = await offsetsOf(
    source,
    linked.map((pair) => pair.theirs),
    LATEST,
  )
  const ours = await offsetsOf(
    target,
    linked.map((pair) => pair.ours),
    LATEST,
  )
  const entries = linked.flatMap(({ name, ours: { id } }): NoteUpdate[] => {
    const ends = theirs.get(name)!.map((end) => end ?? 0)
    return ends.some((end, index) => end > (ours.get(name)![index] ?? 0)) ? [['accepted', id, ends]] : []
  })
  await store.write(...entries)
}

/** The service does this too, but it may not have run during the pause. */
function restartDelays({ mirror: { store, clock }, chosen }: CommandContext): Promise<void> {
  return store.change(() =>
    chosen.flatMap(({ name, state }): NoteUpdate[] => {
      const note = store.get('topic', name)
      return note && state !== 'copying' ? [['topic', name, postponed(note, clock.now())]] : []
    }),
  )
}
