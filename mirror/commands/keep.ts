/** `resume --keep` refuses the source's changes that wait for their delay. */
import { EARLIEST } from '../../client/admin/offsets.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import type { CopiedAcl, NoteUpdate, TopicNote } from '../notes.ts'
import { toCopyError } from '../problems.ts'
import { concerning, syncAcls } from '../sync/acls.ts'
import { refuseStarts } from '../sync/log-starts.ts'
import { syncTopics } from '../sync/topics.ts'
import { changeSettings, offsetsOf } from '../topic-admin.ts'
import { isLinked } from '../topics.ts'
import type { CommandContext } from './context.ts'

/** The operator may know of a mistake before the service does. Returns remarks. */
export async function learnChanges({ mirror, snapshot, chosen }: CommandContext): Promise<string[]> {
  try {
    if (snapshot.sourceFailure) throw snapshot.sourceFailure
    await syncTopics(mirror, chosen.filter(isLinked))
    await syncAcls(mirror, snapshot)
    return []
  } catch (error) {
    return [`${toCopyError(error).message} So --keep refuses only the changes that the mirror has seen.`]
  }
}

/** A held setting gets its former value, and becomes the operator's. */
export async function refuseHeld(
  { mirror, command, chosen }: CommandContext,
  topics: readonly string[],
): Promise<MirrorProblem[]> {
  const { store, source, target } = mirror
  const starts = await offsetsOf(
    source,
    chosen.filter(isLinked).map(({ theirs }) => theirs),
    EARLIEST,
  )
  const former = topics
    .map((name) => [name, formerSettings(store.get('topic', name))] as const)
    .filter(([, settings]) => Object.keys(settings).length > 0)
  // The settings come first, because only the notes know their values.
  const problems = await changeSettings(target, former)
  if (problems.length > 0) return problems
  await store.change(() => [
    ...topics.flatMap((name): NoteUpdate[] => {
      const note = store.get('topic', name)
      return note ? [['topic', name, keptTopic(note, starts.get(name) ?? [])]] : []
    }),
    ['acls', '', keptAcls(store.get('acls') ?? [], command.topics && topics)],
  ])
  // The service may have changed them in between.
  return changeSettings(target, former)
}

function formerSettings(note: TopicNote | undefined): Record<string, string> {
  return Object.fromEntries(Object.entries(note?.held ?? {}).map(([key, { before }]) => [key, before]))
}

function keptTopic(note: TopicNote, starts: readonly (number | undefined)[]): TopicNote {
  return {
    ...note,
    ...refuseStarts(note, starts),
    written: Object.fromEntries(Object.entries(note.written).filter(([key]) => !(key in note.held))),
    own: { ...note.own, ...formerSettings(note) },
    held: {},
  }
}

/** Without `topics`, all ACLs stay. */
function keptAcls(copied: readonly CopiedAcl[], topics: readonly string[] | undefined): CopiedAcl[] {
  const acls = copied.map(({ acl }) => acl)
  const isChosen = topics ? concerning(acls, topics) : () => true
  return copied.map((one) =>
    one.goneSinceMs !== undefined && isChosen(one.acl)
      ? { acl: one.acl, wasCreated: true, isKept: true }
      : one,
  )
}
