/** Checks the input of a call against its schema. ajv is loaded, and a schema is compiled, when it is first needed. */
import type { Ajv, ErrorObject, SchemaObject } from 'ajv'

import { Refusal } from './handler.ts'

const TYPES: Readonly<Record<string, string>> = {
  string: 'a string',
  integer: 'a whole number',
  number: 'a number',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
  null: 'null',
}

let loading: Promise<Ajv> | undefined

/** Throws a Refusal that names the field. It never quotes a text, which could be a password or a record. */
export async function checkInput(schema: SchemaObject, input: unknown): Promise<void> {
  if (takesNothing(schema) && JSON.stringify(input) === '{}') return
  loading ??= import('ajv').then(
    ({ Ajv }) =>
      new Ajv({ strict: false, verbose: true, discriminator: true, meta: false, validateSchema: false }),
  )
  // ajv keeps what it has compiled.
  const validate = (await loading).compile(schema)
  if (validate(input)) return
  // Of several alternatives, the one that got furthest is most likely the one that was meant.
  const [error] = validate.errors!.toSorted((a, b) => b.instancePath.length - a.instancePath.length)
  throw new Refusal('invalid', sentenceOf(error!))
}

function takesNothing({ properties, required }: SchemaObject): boolean {
  return Array.isArray(required) && required.length === 0 && properties !== undefined
}

function sentenceOf(error: ErrorObject): string {
  const field = error.instancePath.slice(1, 200).replaceAll('/', '.')
  const subject = field === '' ? 'The input' : `The field ${field}`
  const value = typeof error.data === 'number' ? ` It is ${error.data}.` : ''
  return `${subject} ${ruleOf(error)}.${value}`
}

function ruleOf({ keyword, params, message }: ErrorObject): string {
  const limit = Number(params['limit'])
  switch (keyword) {
    case 'required':
      return `lacks ${params['missingProperty']}`
    case 'additionalProperties':
      return `has the unknown field ${String(params['additionalProperty']).slice(0, 100)}`
    case 'type':
      return `must be ${String(params['type'])
        .replaceAll(/\w+/g, (type) => TYPES[type] ?? type)
        .replaceAll(',', ' or ')}`
    case 'enum':
      return `must be one of ${(params['allowedValues'] as unknown[]).join(', ')}`
    case 'const':
      return `must be ${params['allowedValue']}`
    case 'minimum':
      return `must be at least ${limit}`
    case 'maximum':
      return `must be at most ${limit}`
    case 'minLength':
    case 'minItems':
      return limit === 1 ? 'must not be empty' : `must have at least ${limit} ${unitOf(keyword)}`
    case 'maxLength':
    case 'maxItems':
      return `must have at most ${limit} ${unitOf(keyword)}`
    default:
      return message ?? 'is not valid'
  }
}

function unitOf(keyword: string): string {
  return keyword.endsWith('Length') ? 'characters' : 'entries'
}
