/**
 * Decides which entry `add-user` writes, and which topics it creates. All defaults go into the entry, so the operator sees them, and
 * existing entries keep their meaning (docs/design/security.md). The functions are pure.
 */
import type { UserSettings, UsersFile } from '../cluster-file/security.ts'
import { isPrefix, matches, withGroup, withNames } from './rights.ts'
import type { Client } from './snippets.ts'

/** These declare their topics, with partitions and settings, and accept an existing topic whatever its settings are. */
const FRAMEWORKS: readonly Client[] = ['spring', 'quix']

/** `add-user` cannot create the topics of a prefix, so by default the user may. */
export function newEntry(name: string, given: UserSettings, client: Client): UserSettings {
  const { admin, write = [], streams = [], connect = [] } = given
  if (admin === true) return given
  // Workers of Connect have this right already.
  const prefixes = connect.length > 0 ? [] : write.filter(isPrefix)
  const entry = withNames(given, 'create', FRAMEWORKS.includes(client) ? write : prefixes)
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

/** The topics of `write`, except those that an application creates and the file does not define. */
export function topicsToCreate({ users = {}, topics = {} }: UsersFile, user: UserSettings): string[] {
  // Each prefix of `write` is in `create` by default, so it does not show that the application declares a certain topic.
  const declared = [user, ...Object.values(users)].flatMap(({ create = [], write = [] }) =>
    create.filter((pattern) => !(isPrefix(pattern) && write.includes(pattern))),
  )
  return (user.write ?? [])
    .filter((topic) => !isPrefix(topic) && !topic.startsWith('__'))
    .filter((topic) => Object.hasOwn(topics, topic) || !declared.some((pattern) => matches(pattern, topic)))
}

/** Says which topics of `write` will not get an application's settings, and which ones wait for their application. */
export function newTopicRemarks(
  file: UsersFile,
  user: UserSettings,
  exists: (topic: string) => boolean,
): string[] {
  const toCreate = topicsToCreate(file, user)
  const unlisted = (user.write ?? []).filter(
    (topic) => !isPrefix(topic) && !topic.startsWith('__') && !Object.hasOwn(file.topics ?? {}, topic),
  )
  const { created, waiting, existing } = Object.groupBy(unlisted, (topic) => {
    if (toCreate.includes(topic)) return exists(topic) ? 'unchanged' : 'created'
    return exists(topic) ? 'existing' : 'waiting'
  })
  const howToSet = (topic: string): string =>
    `write them into ${file.path}, and run npm run provision. For example:\n` +
    `  topics: { ${topic}: { settings: { cleanup.policy: compact } } }`
  return [
    created &&
      `Warning: ${created.join(', ')} got the brokers' default settings, which normally delete records after 7 days. ` +
        `An application's own declaration does not change an existing topic. If it declares other settings, ${howToSet(created[0]!)}\n` +
        'To leave a new topic to its application, use add-user with --create TOPIC, --client spring or --client quix.',
    existing &&
      `These topics exist already, so the application's declaration does not change them: ${existing.join(', ')}. ` +
        `If it needs other settings, ${howToSet(existing[0]!)}`,
    waiting &&
      `These topics are left to the application that has them in its list create: ${waiting.join(', ')}. Start it before their other clients.`,
  ].filter((remark) => remark !== undefined)
}
