/** The transforms and predicates that every worker has. */
import { defineTransform, type Plugin } from '../plugin/plugins.ts'
import { cast } from './cast.ts'
import { newRecordState } from './debezium/new-record-state.ts'
import { outboxRouter } from './debezium/outbox-router.ts'
import { tableRouter } from './debezium/table-router.ts'
import { extractField, hoistField, replaceField, setSchemaMetadata, valueToKey } from './fields.ts'
import { flatten } from './flatten.ts'
import { dropHeaders, headerFrom, insertHeader } from './headers.ts'
import { insertField } from './insert-field.ts'
import { maskField } from './mask-field.ts'
import { KAFKA } from './parts.ts'
import { PREDICATES } from './predicates.ts'
import { regexRouter, timestampRouter } from './routers.ts'
import { timestampConverter } from './timestamp-converter.ts'

const filter = defineTransform({ name: `${KAFKA}.Filter`, create: () => () => null })

export const TRANSFORMS: readonly Plugin[] = [
  ...cast,
  dropHeaders,
  ...extractField,
  filter,
  ...flatten,
  ...headerFrom,
  ...hoistField,
  ...insertField,
  insertHeader,
  ...maskField,
  regexRouter,
  ...replaceField,
  ...setSchemaMetadata,
  ...timestampConverter,
  timestampRouter,
  valueToKey,
  newRecordState,
  tableRouter,
  outboxRouter,
  ...PREDICATES,
]
