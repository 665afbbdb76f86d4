/** A predicate chooses the records that a transform gets. */
import { patternOf } from '../plugin/pattern.ts'
import { definePredicate, type Predicate } from '../plugin/plugins.ts'
import { setting } from '../plugin/settings.ts'
import { KAFKA } from './parts.ts'
import { perTopic } from './routers.ts'

export const PREDICATES: readonly Predicate[] = [
  definePredicate({
    name: `${KAFKA}.predicates.HasHeaderKey`,
    settings: { name: setting.text({ doc: 'The name of the header.' }) },
    create:
      ({ name }) =>
      (record) =>
        record.headers?.some(({ key }) => key === name) ?? false,
  }),
  definePredicate({
    name: `${KAFKA}.predicates.RecordIsTombstone`,
    create: () => (record) => record.value === null,
  }),
  definePredicate({
    name: `${KAFKA}.predicates.TopicNameMatches`,
    settings: {
      pattern: setting.custom(patternOf, { doc: 'The regular expression that must match the whole topic.' }),
    },
    create({ pattern }) {
      const matches = perTopic((topic) => pattern.matches(topic))
      return (record) => matches(record.topic)
    },
  }),
]
