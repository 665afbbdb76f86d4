/** `pause` and `resume`. */
import { partitionName } from '../../client/admin/leaders.ts'
import { EARLIEST, LATEST } from '../../client/admin/offsets.ts'
import { deleteTopics } from '../../client/admin/topic-changes.ts'
import { allChecked } from '../../client/errors.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { shellWord } from '../../diagnosis/words.ts'
import type { Entry } from '../notes.ts'
import { command as commandText, deletionOf, listed, problem, stopOf } from '../problems.ts'
import { heldChanges, runningNodes, survey } from '../status.ts'
import { concerning } from '../sync/acls.ts'
import { readGroups } from '../sync/group-offsets.ts'
import { indexed, select } from '../sync/groups.ts'
import { refuseStarts } from '../sync/log-starts.ts'
import { overridesOf, ownSettings } from '../sync/settings.ts'
import { settingsOf } from '../sync/topics.ts'
import { hasEnded, isLinked, isMirrored, changeSettings, offsetsOf, standstillAfter } from '../topics.ts'
import { type Job, namesOf, setState } from './job.ts'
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
      ...held.map(
        (what) =>
          `${what} ${still.has(what) ? 'The mirror follows after its delay. To refuse that, add --keep.' : 'The mirror will not follow.'}`,
      ),
      ...(ended.length > 0 ? [`The mirror of ${listed(ended)} has ended, and does not resume.`] : []),
    ],
  }
}

/** The end of a long pause must not delete anything at once. */
function restartDelays({ mirror: { notes, clock }, chosen }: Job): Promise<void> {
  const later = <Held extends { readonly sinceMs: number }>(one: Held): Held => ({
    ...one,
    sinceMs: one.sinceMs && clock.now(),
  })
  return notes.change(() =>
    chosen.flatMap(({ name, state }): Entry[] => {
      const note = notes.get('topic', name)
      if (note === undefined || state !== 'paused') return []
      const held = Object.fromEntries(Object.entries(note.held).map(([key, one]) => [key, later(one)]))
      return [['topic', name, { ...note, held, starts: note.starts.map(later) }]]
    }),
  )
}

/** A held setting gets its former value, and becomes the operator's. */
async function refuseHeld(
  { mirror, command, chosen }: Job,
  topics: readonly string[],
): Promise<MirrorProblem[]> {
  const { notes, source, target } = mirror
  const starts = await offsetsOf(
    source,
    chosen.filter(isLinked).map(({ theirs }) => theirs),
    EARLIEST,
  )
  const former = new Map(
    topics.map((name) => [
      name,
      Object.fromEntries(
        Object.entries(notes.get('topic', name)?.held ?? {}).map(([key, { before }]) => [key, before]),
      ),
    ]),
  )
  await notes.change(() => {
    const acls = notes.get('acls') ?? []
    const isChosen = command.topics
      ? concerning(
          acls.map(({ acl }) => acl),
          topics,
        )
      : () => true
    const ofTopics = topics.flatMap((name): Entry[] => {
      const note = notes.get('topic', name)
      if (note === undefined) return []
      const written = Object.fromEntries(Object.entries(note.written).filter(([key]) => !(key in note.held)))
      return [
        [
          'topic',
          name,
          {
            ...note,
            written,
            held: {},
            own: { ...note.own, ...former.get(name) },
            ...refuseStarts(note, starts.get(name) ?? []),
          },
        ],
      ]
    })
    return [
      ...ofTopics,
      [
        'acls',
        '',
        acls.map((one) =>
          one.goneSinceMs !== undefined && isChosen(one.acl)
            ? { acl: one.acl, wasCreated: true, isKept: true }
            : one,
        ),
      ],
    ]
  })
  return changeSettings(
    target,
    [...former].filter(([, settings]) => Object.keys(settings).length > 0),
  )
}

/** It deletes no topic that clients can write to, and no topic that the source lacks. */
async function recopy({ mirror, chosen }: Job): Promise<SteerReport> {
  const { target, notes } = mirror
  const refusals = chosen.flatMap(({ name: topic, ours, theirs }) => {
    const remedy = `If nobody needs its records: ${deletionOf(topic)}. Then repeat the command.`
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
  const [here, there] = await Promise.all([readGroups(mirror, target), readGroups(mirror, mirror.source)])
  const [names, theirs] = [new Set(namesOf(mirrored)), indexed(there.offsets)]
  const lost = select(
    here.offsets,
    (one, group) => names.has(one.topic) && one.offset > (theirs(group, one)?.offset ?? -1),
  )
  const remarks = [...lost].map(
    ([group, offsets]) =>
      `The group ${group} loses its offsets here, and gets the source's if it has any. It had ${offsets.map((one) => `${one.offset} in ${partitionName(one)}`).join(', ')}.`,
  )
  await notes.write(
    ['standstill', '', null],
    ...kept,
    ...chosen.map(({ name }): Entry => ['ended', name, null]),
  )
  const problems = (await deleteTopics(target, namesOf(mirrored))).flatMap(({ name, error }) =>
    error ? { ...stopOf(error, { topic: name }).problem, remedy: 'Mend that, and repeat the command.' } : [],
  )
  return {
    topics: namesOf(chosen).filter((name) => !problems.some(({ topic }) => topic === name)),
    problems,
    remarks: [...remarks, "The new copy gets this cluster's default number of replicas."],
  }
}
