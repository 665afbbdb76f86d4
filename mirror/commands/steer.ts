/** `pause` and `resume`. */
import { LATEST } from '../../client/admin/offsets.ts'
import { deleteTopics } from '../../client/admin/topic-changes.ts'
import { allChecked } from '../../client/errors.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import type { Entry } from '../notes.ts'
import { listed, problem, stopOf } from '../problems.ts'
import { runningNodes, survey } from '../status.ts'
import { overridesOf, ownSettings } from '../sync/settings.ts'
import { settingsOf } from '../sync/topics.ts'
import { hasEnded, isLinked, isMirrored, offsetsOf } from '../topics.ts'
import { type Job, namesOf, setState } from './job.ts'
import type { SteerReport } from './reports.ts'

export async function pause({ mirror, scene, chosen }: Job): Promise<SteerReport> {
  const topics = namesOf(chosen.filter(({ state }) => state === 'copying' || state === 'paused'))
  const problems = await setState(mirror, topics, 'paused')
  // A full disk is a reason to pause, and it refuses notes.
  await mirror.notes.write(['survey', '', await survey(mirror, scene)]).catch(() => {})
  return {
    topics,
    problems,
    remarks: ['Retention and compaction go on in both clusters. The held changes wait.'],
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
  if (command.acceptLoss) {
    const linked = chosen.filter(isLinked)
    const ends = await offsetsOf(
      mirror.source,
      linked.map(({ theirs }) => theirs),
      LATEST,
    )
    await mirror.notes.write(
      ...linked.map(({ name, ours }): Entry => ['accepted', ours.id, ends.get(name)!.map((end) => end ?? 0)]),
    )
  }
  const problems = await setState(mirror, topics, 'copying')
  if (problems.length === 0) await mirror.notes.write(...topics.map((name): Entry => ['ended', name, null]))
  const lasting = new Set(command.acceptLoss ? ['diverged'] : ['diverged', 'overtaken', 'missed-tombstones'])
  const stops = [...runningNodes(mirror).values()]
    .flatMap((node) => node.problems)
    .filter(({ kind, topic }) => lasting.has(kind) && topics.includes(topic!))
  const ended = namesOf(chosen.filter(hasEnded))
  return {
    topics,
    problems: [...problems, ...chosen.flatMap((pair) => pair.problem ?? []), ...stops],
    remarks: ended.length > 0 ? [`The mirror of ${listed(ended)} has ended, and does not resume.`] : [],
  }
}

/** It deletes no topic that clients can write to, and no topic that the source lacks. */
async function recopy({ mirror, chosen }: Job): Promise<SteerReport> {
  const { target, notes } = mirror
  const refusals = chosen.flatMap(({ name: topic, ours, theirs }) => {
    const remedy = `If nobody needs its records: kafka-topics --delete --topic ${topic}. Then repeat the command.`
    if (theirs === undefined || !mirror.takesTopic(topic))
      return problem(
        'deleted',
        { topic },
        `${topic} cannot be copied again, because the source lacks it or the mirror's settings leave it out.`,
        'Choose other topics with --topics.',
      )
    return ours && !ours.state
      ? problem(
          'occupied',
          { topic },
          `Clients can write to ${topic} here, so the mirror does not delete it.`,
          remedy,
        )
      : []
  })
  if (refusals.length > 0) return { topics: [], problems: refusals, remarks: [] }
  const mirrored = chosen.filter(isMirrored)
  const kept = allChecked(await settingsOf(target, mirrored)).flatMap(({ name, entries }): Entry[] => {
    const note = notes.get('topic', name)
    return note ? [['topic', name, { ...note, own: ownSettings(overridesOf(entries), note.written) }]] : []
  })
  await notes.write(...kept, ...chosen.map(({ name }): Entry => ['ended', name, null]))
  const problems = (await deleteTopics(target, namesOf(mirrored))).flatMap(({ name, error }) =>
    error ? { ...stopOf(error, { topic: name }).problem, remedy: 'Mend that, and repeat the command.' } : [],
  )
  return {
    topics: namesOf(chosen).filter((name) => !problems.some(({ topic }) => topic === name)),
    problems,
    remarks: [],
  }
}
