/**
 * Decides which entry `add-user` writes. All defaults go into the entry, so the operator sees them, and
 * existing entries keep their meaning (docs/design/security.md). The functions are pure.
 */
import { withQueues } from '../cluster-file/queues.ts'
import type { UserSettings, UsersFile } from '../cluster-file/security.ts'
import { isPrefix, matches, withGroup, withNames } from './rights.ts'
import type { Client } from './snippets.ts'

/**
 * An application accepts an existing topic whatever its settings are. So the user may create its topics, unless the file defines them.
 */
export function newEntry(file: UsersFile, name: string, given: UserSettings, client: Client): UserSettings {
  const { admin, streams = [], connect = [] } = given
  if (admin === true) return given
  // Workers of Connect have this right already.
  const entry = withNames(given, 'create', connect.length > 0 ? [] : unlistedTopics(file, given))
  if (client !== 'quix') return entry
  return withQuixRights(entry, [...(withGroup(name, entry).groups ?? []), ...streams])
}

/** Quix Streams names its internal topics after its consumer group, and reads the settings of all topics that it uses. */
export function withQuixRights(user: UserSettings, groups: readonly string[]): UserSettings {
  const internal = groups.flatMap((group) =>
    ['changelog', 'repartition'].map((kind) => `${kind}__${isPrefix(group) ? group : `${group}--*`}`),
  )
  let entry = user
  for (const list of ['write', 'read', 'create'] as const) entry = withNames(entry, list, internal)
  return withNames(entry, 'describeConfigs', [...(entry.write ?? []), ...(entry.read ?? [])])
}

/** The names and prefixes of `write` that are no topics of the file. */
function unlistedTopics(file: UsersFile, { write = [] }: UserSettings): string[] {
  const { topics = {} } = withQueues(file)
  return write.filter((topic) => !topic.startsWith('__') && !Object.hasOwn(topics, topic))
}

/** Says who decides the settings of the user's topics, and how to create those that are missing. */
export function newTopicRemarks(
  file: UsersFile,
  user: UserSettings,
  exists: (topic: string) => boolean,
): string[] {
  const mayCreate = (topic: string): boolean =>
    user.admin === true ||
    user.connect !== undefined ||
    (user.create ?? []).some((one) => matches(one, topic))
  const { existing, waiting, missing } = Object.groupBy(
    unlistedTopics(file, user).filter((topic) => !isPrefix(topic)),
    (topic) => (exists(topic) ? 'existing' : mayCreate(topic) ? 'waiting' : 'missing'),
  )
  const howToDefine = ([topic]: readonly string[]): string =>
    `write it into ${file.path}, and run npm run provision. For example:\n` +
    `  topics: { ${topic}: { partitions: 3, settings: { retention.ms: -1 } } }`
  return [
    existing &&
      `These topics exist already, so the application's declaration does not change them: ${existing.join(', ')}. ` +
        `If one needs other settings, ${howToDefine(existing)}`,
    waiting &&
      `These topics do not exist yet: ${waiting.join(', ')}. The application creates them, with the settings that it declares. ` +
        "If it declares none, its first record creates the topic with the brokers' defaults.\n" +
        `If a program needs a topic before that, as Flink does, ${howToDefine(waiting)}`,
    missing &&
      `These topics do not exist, and the user may not create them: ${missing.join(', ')}. To create one, ${howToDefine(missing)}`,
  ].filter((remark) => remark !== undefined)
}
