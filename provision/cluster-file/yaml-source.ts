/** Parses a YAML text, and knows the place of each value for error messages: "cluster.yaml:12:5". */
import {
  LineCounter,
  isMap,
  isNode,
  isScalar,
  parseDocument,
  visit,
  type Document,
  type YAMLError,
} from 'yaml'
import { readText, type ValuesOf } from '../../common/runtime/text-file.ts'
import { lineEnd } from './yaml-edit.ts'
import { missingSpaceIn, slipIn, type Slip } from './yaml-slips.ts'

const AMOUNT =
  /(^|\.)(ms|seconds|minutes|hours|bytes|mb|size|memory|max|min|num|limit|rate|ratio|factor|percentage|messages|records|rows|retries|partitions|threads|port)(\.|$)(?!.*(value|replacement|literal)$)/

/** The path from the top of a document to a value: ['nodes', 1, 'id']. */
export type ValuePath = readonly (string | number)[]

/** A mistake in the text. `place` is "file:line:column", both counted from 1. */
export interface Mistake {
  readonly place: string
  readonly message: string
}

export interface YamlSource {
  readonly value: unknown
  /** Why the text cannot be read: wrong syntax, or a key that occurs twice. */
  readonly mistakes: readonly Mistake[]
  /** Returns the place of a value. If the text does not have it, returns the place of the nearest value around it. */
  placeOf(path: ValuePath): string
  /** Returns the place of a key. */
  placeOfKey(path: ValuePath): string
}

export const yamlValues: ValuesOf = (text) => parseYaml(text, '').value

/** Throws if the file cannot be read, or if a value cannot be decoded. */
export function readYamlText(file: string): string {
  return readText(file, yamlValues)
}

export function parseYaml(text: string, file: string): YamlSource {
  const lines = new LineCounter()
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, logLevel: 'error' })
  const at = (offset: number): string => {
    const { line, col } = lines.linePos(offset)
    return `${file}:${line}:${col}`
  }
  const placeOf = (path: ValuePath): string => {
    const node = path.length === 0 ? document.contents : document.getIn(path, true)
    if (isNode(node) && node.range) return at(node.range[0])
    return path.length === 0 ? at(0) : placeOf(path.slice(0, -1))
  }
  const mistakes = [
    ...syntaxMistakes(document.errors, text, at),
    ...danglingAliases(document).map(({ name, offset }) => ({
      place: at(offset),
      message: `*${name} is an undefined alias: there is no &${name} before it`,
    })),
  ]
  let value: unknown
  try {
    if (mistakes.length === 0)
      value = withTexts(unshared(withAllDigits(document).toJS()), typedOf(document), [])
  } catch (error) {
    // An alias is inside the value that it stands for, or the aliases expand without end.
    mistakes.push({ place: at(0), message: `its aliases cannot be resolved: ${(error as Error).message}` })
  }
  return {
    value,
    mistakes,
    placeOf,
    placeOfKey(path) {
      const parent = path.length === 1 ? document.contents : document.getIn(path.slice(0, -1), true)
      const pair = isMap(parent)
        ? parent.items.find(({ key }) => isScalar(key) && String(key.value) === String(path.at(-1)))
        : undefined
      return isNode(pair?.key) && pair.key.range ? at(pair.key.range[0]) : placeOf(path)
    },
  }
}

/** A typical mistake causes further errors after it. If there are such mistakes, only they are reported, each once. */
function syntaxMistakes(
  errors: readonly YAMLError[],
  text: string,
  at: (offset: number) => string,
): Mistake[] {
  const slips = new Map(
    errors
      .map((error) => slipAt(error, text))
      .filter((slip) => slip !== undefined)
      .map(({ offset, message }) => [offset, { place: at(offset), message }]),
  )
  if (slips.size > 0) return [...slips.values()]
  return errors.map((error) => ({ place: at(error.pos[0]), message: messageOf(error, text) }))
}

/** Searches the lines of the error. Skips the text before the error in its first line, unless that is only indentation. */
function slipAt({ pos: [start, end] }: YAMLError, text: string): Slip | undefined {
  const line = text.lastIndexOf('\n', start - 1) + 1
  const from = text.slice(line, start).trim() === '' ? line : start
  const piece = text.slice(from, Math.max(end, lineEnd(text, start)))
  const slip = slipIn(piece.replaceAll(/(?<=^|[ \t])#.*/gm, (comment) => ' '.repeat(comment.length)))
  if (slip !== undefined) return { ...slip, offset: from + slip.offset }
  const message = missingSpaceIn(text.slice(start, end))
  return message === undefined ? undefined : { offset: start, message }
}

function messageOf(error: YAMLError, text: string): string {
  if (error.code === 'DUPLICATE_KEY')
    return `${error.message}, and ${/[^:\s]*/.exec(text.slice(error.pos[0]))![0]} is set further up`
  if (error.code !== 'MULTIPLE_DOCS') return error.message
  return 'a second document begins here; one file is one document, with environments for several clusters'
}

function danglingAliases(document: Document): { name: string; offset: number }[] {
  const found: { name: string; offset: number }[] = []
  visit(document, {
    Alias(_, alias) {
      if (alias.resolve(document) === undefined)
        found.push({ name: alias.source, offset: alias.range?.[0] ?? 0 })
    },
  })
  return found
}

/** Keeps integers that JavaScript would round as text. */
function withAllDigits(document: Document): Document {
  visit(document, {
    Scalar(_, scalar) {
      if (Number.isInteger(scalar.value) && !Number.isSafeInteger(scalar.value)) scalar.value = scalar.source
    },
  })
  return document
}

/** Returns the document with each value as it was typed. */
function typedOf(document: Document): unknown {
  const copy = document.clone()
  visit(copy, {
    Scalar(role, scalar) {
      if (role !== 'key') scalar.value = scalar.source
    },
  })
  return copy.toJS()
}

/** Kafka's values are texts, so 1.10 and 01234 stay as they were typed. Only an amount may be written as 1e6. */
function withTexts(value: unknown, typed: unknown, path: readonly string[]): unknown {
  if (typeof value === 'object' && value !== null) {
    const [own, texts] = [value as Record<string, unknown>, typed as Record<string, unknown> | undefined]
    for (const key of Object.keys(own)) own[key] = withTexts(own[key], texts?.[key], [...path, key])
    return own
  }
  const [section, ...rest] = path[0] === 'environments' ? path.slice(2) : path
  const isOfConnector = section === 'connectors' && rest.length === 2
  const isText =
    typeof value === 'number'
      ? (isOfConnector || (path.at(-2) === 'settings' && path.at(-1)!.includes('.'))) &&
        !AMOUNT.test(path.at(-1)!)
      : isOfConnector && typeof value === 'boolean'
  return isText && typeof typed === 'string' && typed !== JSON.stringify(value) ? typed : value
}

/** Returns a copy in which each alias has its own copy of the value. Defaults are later filled into each of them. */
function unshared(value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => unshared(item))
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, unshared(item)]))
}

/** Formats a path for people: "nodes[1].id". Keys with dots are quoted. */
export function pathText(path: ValuePath): string {
  return path
    .map((step) => {
      if (typeof step === 'number') return `[${step}]`
      return /^[\w-]+$/.test(step) ? `.${step}` : `["${step}"]`
    })
    .join('')
    .replace(/^\./, '')
}
