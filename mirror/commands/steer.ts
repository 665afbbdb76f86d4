/** `pause` and `resume`. */
import { LATEST } from '../../client/admin/offsets.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { shellWord } from '../../diagnosis/words.ts'
import { type Entry, postponed } from '../notes.ts'
import { command as commandText, listed } from '../problems.ts'
import { heldChanges, runningNodes, survey } from '../status.ts'
import { hasEnded, isLinked, isMirrored, offsetsOf, standstillAfter } from '../topics.ts'
import { type Job, namesOf, setState } from './job.ts'
import { learnChanges, refuseHeld } from './keep.ts'
import { recopy } from './recopy.ts'
import type { SteerReport } from './reports.ts'

export async function pause({ mirror, command, scene, chosen }: Job): Promise<SteerReport> {
  const topics = namesOf(chosen.filter(({ state }) => state === 'copying' || state === 'paused'))
  const problems = await setState(mirror, topics, 'paused')
  // A full disk is a reason to pause, and it refuses notes.
  await mirror.notes
    .write(
      ['survey', '', await survey(mirror, scene)],
      ...(command.topics ? [] : standstillAfter(mirror, scene, topics, 'pause')),
    )
    .catch(() => {})
  return {
    topics,
    problems,
    remarks: [
      'Retention and compaction go on in both clusters. The held changes wait.',
      `To go on copying: ${commandText('resume')}${command.topics ? ` --topics ${shellWord(command.topics.join())}` : ''}`,
    ],
  }
}

export async function resume(job: Job): Promise<SteerReport> {
  const { mirror, command, scene, chosen } = job
  if (command.recopy && !command.topics?.length)
    throw new ConfigError('--recopy deletes topics here, so it needs --topics.')
  if (scene.sourceFailure && (command.recopy || command.acceptLoss))
    return { topics: [], problems: [scene.sourceFailure.problem], remarks: [] }
  if (command.recopy) return recopy(job)
  const topics = namesOf(chosen.filter(isMirrored))
  if (command.acceptLoss) await acceptLoss(job)
  const unseen = command.keep ? await learnChanges(job) : []
  const held = heldChanges(mirror, new Set(topics)).map(({ what }) => what)
  const problems = command.keep ? await refuseHeld(job, topics) : []
  await restartDelays(job)
  if (!command.topics || chosen.some(({ state }) => state === 'waiting' || state === 'closing'))
    await mirror.notes.write(['standstill', '', null])
  problems.push(...(await setState(mirror, topics, 'copying')))
  const still = new Set(heldChanges(mirror, new Set(topics)).map(({ what }) => what))
  if (problems.length === 0) await mirror.notes.write(...topics.map((name): Entry => ['ended', name, null]))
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
async function acceptLoss({ mirror: { source, target, notes }, chosen }: Job): Promise<void> {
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
  const entries = linked.flatMap(({ name, ours: { id } }): Entry[] => {
    const ends = theirs.get(name)!.map((end) => end ?? 0)
    return ends.some((end, index) => end > (ours.get(name)![index] ?? 0)) ? [['accepted', id, ends]] : []
  })
  await notes.write(...entries)
}

/** The service does this too, but it may not have run during the pause. */
function restartDelays({ mirror: { notes, clock }, chosen }: Job): Promise<void> {
  return notes.change(() =>
    chosen.flatMap(({ name, state }): Entry[] => {
      const note = notes.get('topic', name)
      return note && state !== 'copying' ? [['topic', name, postponed(note, clock.now())]] : []
    }),
  )
}
