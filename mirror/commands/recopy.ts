/** `resume --recopy` deletes mirrored topics, so that the service copies them again. */
import { partitionName } from '../../client/admin/leaders.ts'
import { deleteTopics } from '../../client/admin/topic-changes.ts'
import { allChecked } from '../../client/errors.ts'
import type { Entry } from '../notes.ts'
import { deletionOf, problem, stopOf } from '../problems.ts'
import { readGroups } from '../sync/group-offsets.ts'
import { indexed, select } from '../sync/groups.ts'
import { overridesOf, ownSettings } from '../sync/settings.ts'
import { settingsOf } from '../sync/topics.ts'
import { isMirrored } from '../topics.ts'
import { type Job, namesOf } from './job.ts'
import type { SteerReport } from './reports.ts'

/** It deletes no topic that clients can write to, and no topic that the source lacks. */
export async function recopy({ mirror, chosen }: Job): Promise<SteerReport> {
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
  const kept = allChecked(await settingsOf(target, mirrored)).flatMap(({ name, entries }, index): Entry[] => {
    const note = notes.get('topic', name)
    const { id } = mirrored[index]!.ours
    return note
      ? [['topic', name, { ...note, id, own: ownSettings(overridesOf(entries), note.written) }]]
      : []
  })
  const [here, there] = await Promise.all([readGroups(mirror, target), readGroups(mirror, mirror.source)])
  const [names, theirs] = [new Set(namesOf(mirrored)), indexed(there.offsets)]
  const lost = select(
    here.offsets,
    (one, group) => names.has(one.topic) && one.offset !== theirs(group, one)?.offset,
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
