/** A way in which a writer's value breaks a reader, and the words for it. */
import type { Json } from '../exact-json.ts'
import type { Problem } from '../format.ts'
import type { Examples } from './cases.ts'

export interface Break extends Pick<Problem, 'kind' | 'what' | 'remedy'> {
  readonly path: readonly (string | number)[]
  /** Values that may show it. */
  readonly guesses: (examples: Examples) => readonly Json[]
}

export type Words = Pick<Break, 'kind' | 'what' | 'remedy'>

const words = (kind: string, what: string, reader: string, writer: string): Words => ({
  kind,
  what,
  remedy: { reader, writer },
})

const LENIENT = 'set the compatibilityPolicy of the subject to LENIENT'

/** The reader has a rule that the writer lacks, or a stricter one. `rule` is such as `maxLength 10`. */
export function stricter(kind: string, rule: string, writersRule?: string): Words {
  return words(
    kind,
    `The reader has ${rule}, and the writer ${writersRule === undefined ? 'does not' : `has ${writersRule}`}.`,
    writersRule === undefined ? `Remove ${rule}.` : `Keep ${writersRule}.`,
    `Keep ${rule}.`,
  )
}

export function otherType(written: string, read: string): Words {
  if (read === '')
    return words(
      'TYPE_NARROWED',
      `The writer may write the type ${written}, and the reader accepts no value here.`,
      `Allow the type ${written}.`,
      'Do not allow a value here.',
    )
  return words(
    written === 'number' && read.includes('integer') ? 'TYPE_NARROWED' : 'TYPE_CHANGED',
    `The writer may write the type ${written}, and the reader accepts only ${read}.`,
    `Keep the type ${written} too, or use a new property for the new type.`,
    `Keep the type ${read}, and use a new property for the new type.`,
  )
}

export function lostValues(values: string): Words {
  return words(
    'ENUM_ARRAY_NARROWED',
    `The writer may write ${values}, and the reader refuses that.`,
    `Keep allowing ${values}.`,
    `Do not allow ${values} before all consumers accept it.`,
  )
}

export function noChoice(keyword: string): Words {
  return words(
    'SUM_TYPE_NARROWED',
    `No schema in the reader's ${keyword} accepts everything that the writer may write here.`,
    `Keep each schema of ${keyword}, and only add new ones.`,
    `Do not add a schema to ${keyword} before all consumers have it.`,
  )
}

/** The famous case: an optional property is new, and the schema is incompatible all the same. */
export function addedProperty(name: string, isOpen: boolean): Words {
  return words(
    isOpen
      ? 'PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL'
      : 'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
    `The writer allows properties that it does not list. So its records may have ${name} already, with a value that the reader refuses.`,
    `If producers write only the properties that they list, ${LENIENT}. In a new subject, begin with "additionalProperties": false, so that optional properties can be added.`,
    `Keep the property ${name}, or add "additionalProperties": false, or ${LENIENT}.`,
  )
}

export function removedProperty(name: string, isClosed: boolean): Words {
  return words(
    isClosed
      ? 'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL'
      : 'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
    `The writer has the property ${name}. The reader does not list it, and ${isClosed ? 'allows no other properties' : 'its rule for other properties refuses it'}.`,
    `Keep the property ${name}. It may be optional.`,
    `Leave the property ${name} out, or use the compatibility BACKWARD and update the consumers first.`,
  )
}

export function narrowedRest(isClosed: boolean): Words {
  return words(
    isClosed ? 'ADDITIONAL_PROPERTIES_REMOVED' : 'ADDITIONAL_PROPERTIES_NARROWED',
    `The writer allows properties that it does not list, and the reader refuses ${isClosed ? 'them' : 'some of them'}.`,
    `Keep additionalProperties and patternProperties as they were, or ${LENIENT}.`,
    `Keep additionalProperties and patternProperties as they were, or ${LENIENT}.`,
  )
}

export function newlyRequired(name: string, isNew: boolean): Words {
  return words(
    isNew ? 'REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL' : 'REQUIRED_ATTRIBUTE_ADDED',
    `The reader requires the property ${name}, and the writer may leave it out.`,
    `Take ${name} out of "required", or give it a default.`,
    `Keep ${name} in "required".`,
  )
}

export function notCompared(reason: string): Words {
  const remedy =
    'Keep this part as it was. If you know that the change is safe, register it while the compatibility is NONE.'
  return words(
    'CHANGE_NOT_COMPARED',
    `${reason} So it is unknown whether the reader accepts all records of the writer.`,
    remedy,
    remedy,
  )
}
