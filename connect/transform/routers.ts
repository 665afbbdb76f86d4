/** The transforms that change the topic. */
import { datePattern } from '../convert/date-pattern.ts'
import { type Pattern, patternOf } from '../plugin/pattern.ts'
import { defineTransform } from '../plugin/plugins.ts'
import { type Problem, setting } from '../plugin/settings.ts'
import { KAFKA } from './parts.ts'
import { problemIf } from './shared-settings.ts'

const MAX_CACHED_TOPICS = 10_000

/** Does the work once for each topic. */
export function perTopic<T>(make: (topic: string) => T): (topic: string) => T {
  const made = new Map<string, T>()
  return (topic) => {
    if (made.size > MAX_CACHED_TOPICS) made.clear()
    if (!made.has(topic)) made.set(topic, make(topic))
    return made.get(topic)!
  }
}

/** Returns undefined unless the pattern matches the whole topic. */
export function routed(topic: string, pattern: Pattern, replacement: string): string | undefined {
  return pattern.matches(topic) ? pattern.matcher(topic).replaceFirst(replacement, true) : undefined
}

/** Java finds a wrong group only at the first record that matches. */
export function checkReplacement(key: string, pattern: Pattern, replacement: string): Problem[] {
  const isRight = replacement
    .replace(/\\./g, '_')
    .matchAll(/\$(?:(\d)|\{(\w+)\})?/g)
    .every(
      ([, number, name = '']) =>
        Number(number) <= pattern.groupCount() || Object.hasOwn(pattern.namedGroups(), name),
    )
  return problemIf(
    !isRight,
    key,
    `The ${key} ${replacement} has a $ that names no group of the regular expression ${pattern.pattern()}.`,
  )
}

export const regexRouter = defineTransform({
  name: `${KAFKA}.RegexRouter`,
  settings: {
    regex: setting.custom(patternOf, { doc: 'The regular expression that must match the whole topic.' }),
    replacement: setting.text({ doc: 'The new topic, with $1 for the first group.' }),
  },
  check: ({ regex, replacement }) => checkReplacement('replacement', regex, replacement),
  create({ regex, replacement }) {
    const topicOf = perTopic((topic) => routed(topic, regex, replacement) ?? topic)
    return (record) => ({ ...record, topic: topicOf(record.topic) })
  },
})

export const timestampRouter = defineTransform({
  name: `${KAFKA}.TimestampRouter`,
  settings: {
    'topic.format': setting.text({ default: '${topic}-${timestamp}', doc: 'The new topic.' }),
    'timestamp.format': setting.custom(datePattern, {
      default: 'yyyyMMdd',
      doc: "The date pattern for the record's timestamp, in UTC.",
    }),
  },
  create:
    ({ 'topic.format': format, 'timestamp.format': pattern }) =>
    (record) => {
      const { topic, timestamp } = record
      if (timestamp === undefined)
        throw new Error('TimestampRouter needs a timestamp, but the record has none. Use it in a sink.')
      return {
        ...record,
        topic: format.replace(/\$\{(topic|timestamp)\}/g, (_, name) =>
          name === 'topic' ? topic : pattern.format(timestamp),
        ),
      }
    },
})
