/**
 * Whether each value that fits the writer fits the reader too. A change passes only if it is shown to be safe. Confluent's rules make
 * three exceptions: a required property with a default may be missing, `oneOf` counts as `anyOf`, and the lenient policy trusts that
 * records have only the properties that their schema lists.
 */
import { listed } from '../../../common/runtime/words.ts'
import { printJson, type Json } from '../exact-json.ts'
import { DataError, type Problem } from '../format.ts'
import * as say from './breaks.ts'
import type { Break, Words } from './breaks.ts'
import { Examples, casesOf, fits, itemsOf, leastOf, membersOf, mostOf, type Case } from './cases.ts'
import { compareLimits } from './limits.ts'
import {
  KINDS,
  allows,
  defaultOf,
  isFalse,
  nameKinds,
  nodesOfItem,
  nodesOfMember,
  withAllOf,
  type Kind,
  type Node,
} from './model.ts'
import { Sameness } from './sameness.ts'
import { pathText } from './validate.ts'

const MAX_PROBLEMS = 20
const MAX_STEPS = 200_000
const MAX_DEPTH = 300
const ANYTHING: Node = {}
const A_STRING: Node = { kinds: ['string'] }

export function compareSchemas(reader: Node, writer: Node, isLenient: boolean): Problem[] {
  let breaks: Break[]
  try {
    breaks = new Comparison(isLenient).nodes(reader, [writer])
  } catch (error) {
    if (!(error instanceof DataError)) throw error
    breaks = [{ ...say.notCompared(error.message), path: [], guesses: () => [] }]
  }
  return breaks.map(({ kind, path, what, remedy, guesses }) => {
    return { kind, path: pathText(path), what, remedy, example: exampleOf(guesses, reader, writer) }
  })
}

function exampleOf(guesses: Break['guesses'], reader: Node, writer: Node): string | undefined {
  try {
    const example = guesses(new Examples()).find((guess) => fits([writer], guess) && !fits([reader], guess))
    return example === undefined ? undefined : printJson(example)
  } catch (error) {
    if (error instanceof DataError) return undefined
    throw error
  }
}

class Comparison {
  readonly #isLenient: boolean
  readonly #sameness = new Sameness()
  readonly #ids = new Map<Node, number>()
  /** A pair that is being compared counts as compatible. That ends the recursion of recursive schemas. */
  readonly #results = new Map<string, Break[]>()
  readonly #passed: string[] = []
  #strict: Comparison | undefined
  #steps = 0
  #depth = 0

  constructor(isLenient: boolean) {
    this.#isLenient = isLenient
  }

  /** The writer's values fit all `writers`. */
  nodes(readerOrRef: Node, writersOrRefs: readonly Node[]): Break[] {
    const [reader, writers] = [behindRef(readerOrRef), writersOrRefs.map(behindRef)]
    const key = [reader, ...new Set(writers)]
      .map((node) => this.#ids.get(node) ?? this.#ids.set(node, this.#ids.size).size - 1)
      .join()
    const known = this.#results.get(key)
    if (known !== undefined) return known
    if (Object.keys(reader).length === 0 || writers.some((writer) => this.#sameness.of(reader, writer)))
      return []
    this.#results.set(key, [])
    const before = this.#passed.push(key)

    const cases = casesOf(writers)
    const taken = kindsOf(reader)
    const refused = cases.filter(({ kind }) => !taken.includes(kind))
    const all = cases.flatMap((written) => (taken.includes(written.kind) ? this.#case(reader, written) : []))
    if (refused.length > 0) {
      const kinds = KINDS.filter((kind) => refused.some((written) => written.kind === kind))
      const guesses = (examples: Examples) =>
        refused
          .toSorted((a, b) => Number(b.kind === 'string') - Number(a.kind === 'string'))
          .flatMap((written) => examples.of(written))
      all.unshift({ ...say.otherType(nameKinds(kinds), nameKinds(taken)), path: [], guesses })
    }
    const breaks = [
      ...new Map(all.map((found) => [found.what + pathText(found.path), found])).values(),
    ].slice(0, MAX_PROBLEMS)
    // Other pairs may have passed because this pair counted as compatible.
    if (breaks.length > 0)
      for (const other of this.#passed.splice(before))
        if (this.#results.get(other)?.length === 0) this.#results.delete(other)
    this.#results.set(key, breaks)
    return breaks
  }

  #case(reader: Node, written: Case): Break[] {
    if (++this.#steps > MAX_STEPS || ++this.#depth > MAX_DEPTH)
      throw new DataError('The schemas are too large or too deep for a comparison.')
    const breaks =
      written.values === undefined ? this.#keywords(reader, written) : lostValues(reader, written.values)
    this.#depth--
    return breaks.slice(0, MAX_PROBLEMS)
  }

  #keywords(reader: Node, written: Case): Break[] {
    const { kind, nodes } = written
    const here = (words: Words): Break => ({
      ...words,
      path: [],
      guesses: (examples) => examples.of(written, reader),
    })
    if (nodes.some((node) => this.#sameness.of(reader, node))) return []
    if (!allows(reader, kind)) return [here(say.otherType(nameKinds([kind]), nameKinds(reader.kinds!)))]
    const breaks = compareLimits(reader, written, this.#isLenient).map(here)
    if (reader.values !== undefined) breaks.push(here(say.stricter('TYPE_CHANGED', 'a list of values')))
    if (kind === 'object') breaks.push(...this.#object(reader, written, here))
    if (kind === 'array') breaks.push(...this.#array(reader, written, here))
    for (const part of reader.allOf ?? []) breaks.push(...this.#case(part, written))
    for (const keyword of ['anyOf', 'oneOf'] as const) {
      const choices = reader[keyword]?.filter((choice) => kindsOf(choice).includes(kind))
      if (
        choices === undefined ||
        choices.some((choice) => nodes.some((node) => this.#sameness.of(choice, node)))
      )
        continue
      const tried: Break[][] = []
      if (choices.some((choice) => tried[tried.push(this.#case(choice, written)) - 1]!.length === 0)) continue
      // Alternatives often differ in one constant. The alternative with the writer's constant says most.
      const near =
        tried.length === 1
          ? tried
          : tried.filter((list) => list.every((found) => found.kind !== 'ENUM_ARRAY_NARROWED'))
      breaks.push(...(near.length === 1 ? near[0]! : [here(say.noChoice(keyword))]))
    }

    const { not, if: condition } = reader
    if (
      not !== undefined &&
      kindsOf(not).includes(kind) &&
      !nodes.some((node) => node.not && this.#includes(node.not, not))
    )
      breaks.push(here(say.stricter('NOT_TYPE_EXTENDED', 'a "not" that excludes more')))
    if (condition !== undefined) {
      const twin = nodes.find((node) => node.if !== undefined && this.#sameness.of(condition, node.if))
      const branches = (['then', 'else'] as const).flatMap((branch) =>
        this.#under(reader[branch], written, twin?.[branch]),
      )
      if (twin !== undefined) breaks.push(...branches)
      else if (branches.length > 0)
        breaks.push(here(say.notCompared('The reader has an "if" that the writer does not have.')))
    }
    const unevaluated =
      kind === 'object' ? 'unevaluatedProperties' : kind === 'array' ? 'unevaluatedItems' : undefined
    if (unevaluated !== undefined && Object.keys(reader[unevaluated] ?? {}).length > 0)
      breaks.push(
        here(
          say.notCompared(`The reader has ${unevaluated}, and the schema around that keyword has changed.`),
        ),
      )
    return breaks
  }

  /** Compares `reader` with the values of the case that also fit `condition`. */
  #under(reader: Node | undefined, written: Case, condition: Node | undefined): Break[] {
    if (reader === undefined) return []
    return this.#case(reader, { ...written, nodes: withAllOf([...written.nodes, condition ?? ANYTHING]) })
  }

  /** The lenient policy does not reach into `not` and `contains`. */
  #includes(outer: Node, inner: Node): boolean {
    const strict = this.#isLenient ? (this.#strict ??= new Comparison(false)) : this
    return strict.nodes(outer, [inner]).length === 0
  }

  #object(reader: Node, written: Case, here: (words: Words) => Break): Break[] {
    const { nodes } = written
    const breaks: Break[] = []
    const listed = new Set(nodes.flatMap((node) => [...(node.properties?.keys() ?? [])]))
    const required = new Set(nodes.flatMap((node) => node.required ?? []))
    const inside = (name: string, found: Break): Break => ({
      ...found,
      path: [name, ...found.path],
      guesses: (examples) => {
        const others = examples.object(written)
        return found.guesses(examples).map((guess) => new Map(others).set(name, guess))
      },
    })

    const names = new Set([...listed, ...(reader.properties?.keys() ?? [])])
    for (const name of names) {
      if (breaks.length > MAX_PROBLEMS) break
      const [readers, writers] = [nodesOfMember(reader, name), membersOf(nodes, name)]
      const inner = readers.flatMap((node) => this.nodes(node, writers))
      if (inner.length === 0) continue
      const isClosed = readers.some(isFalse)
      const retold = (words: Words): Break => ({ ...inside(name, inner[0]!), ...words, path: [name] })
      if (!listed.has(name)) {
        if (!this.#isLenient)
          breaks.push(
            retold(
              say.addedProperty(
                name,
                writers.every((node) => Object.keys(node).length === 0),
              ),
            ),
          )
      } else if (reader.properties?.has(name)) breaks.push(...inner.map((found) => inside(name, found)))
      else if (isClosed || !this.#isLenient) breaks.push(retold(say.removedProperty(name, isClosed)))
    }

    for (const name of reader.required ?? [])
      if (!required.has(name) && defaultOf(reader.properties?.get(name)) === undefined)
        breaks.push({
          ...here(
            say.newlyRequired(name, !listed.has(name) && nodes.some((node) => node.additionalProperties)),
          ),
          path: [name],
        })

    const rest = this.#rest(reader, nodes)
    // The writer's own rule for further properties is a statement about its records, as in a map. The lenient policy keeps it.
    const isMap =
      listed.size === 0 && nodes.some((node) => Object.keys(node.additionalProperties ?? {}).length > 0)
    if (rest.length > 0 && (!this.#isLenient || isMap)) {
      let unlisted = 'other'
      while (names.has(unlisted)) unlisted += '_'
      if (isMap)
        breaks.push(...rest.map((found) => ({ ...inside(unlisted, found), path: ['*', ...found.path] })))
      else
        breaks.push({
          ...inside(unlisted, rest[0]!),
          ...say.narrowedRest(isFalse(reader.additionalProperties)),
          path: [],
        })
    }

    for (const [name, dependent] of reader.dependentSchemas ?? []) {
      if (membersOf(nodes, name).some(isFalse)) continue
      const writers = nodes.flatMap((node) => node.dependentSchemas?.get(name) ?? [])
      if (this.#under(dependent, written, { allOf: writers, required: [name] }).length > 0)
        breaks.push(
          here(
            say.stricter(
              writers.length === 0 ? 'DEPENDENCY_ARRAY_ADDED' : 'DEPENDENCY_ARRAY_EXTENDED',
              `a stricter dependency of ${name}`,
            ),
          ),
        )
    }
    if (
      reader.propertyNames !== undefined &&
      this.nodes(reader.propertyNames, [A_STRING, ...nodes.flatMap((node) => node.propertyNames ?? [])])
        .length > 0
    )
      breaks.push(here(say.stricter('PROPERTY_NAMES_NARROWED', 'stricter propertyNames')))
    return breaks
  }

  /** Compares the properties that neither schema lists. Two different patterns may match one name. */
  #rest(reader: Node, writers: readonly Node[]): Break[] {
    const readersPatterns = new Set(reader.patternProperties?.map(([{ source }]) => source))
    const rules = [
      ...(reader.patternProperties ?? []),
      [undefined, reader.additionalProperties ?? ANYTHING] as const,
    ]
    return rules.flatMap(([pattern, read]) => {
      const attempts = [...writers, ANYTHING].map(
        ({ patternProperties = [], additionalProperties = ANYTHING }) => {
          const twin = patternProperties.find(([{ source }]) => source === pattern?.source)
          const others = patternProperties.filter(
            ([{ source }]) => pattern !== undefined || !readersPatterns.has(source),
          )
          const possible =
            twin === undefined ? [additionalProperties, ...others.map(([, node]) => node)] : [twin[1]]
          return {
            breaks: possible.flatMap((node) => this.nodes(read, [node])),
            hasRule: additionalProperties !== ANYTHING,
          }
        },
      )
      // A value fits all of the writer's schemas, so one of them is enough.
      return (
        attempts.find(({ breaks }) => breaks.length === 0) ??
        attempts.find(({ hasRule }) => hasRule) ??
        attempts[0]!
      ).breaks
    })
  }

  #array(reader: Node, written: Case, here: (words: Words) => Break): Break[] {
    const { nodes } = written
    const breaks: Break[] = []
    const lengthOf = (node: Node): number => node.prefixItems?.length ?? 0
    const [readersLength, writersLength] = [lengthOf(reader), Math.max(0, ...nodes.map(lengthOf))]
    const last = Math.max(readersLength, writersLength)
    for (let index = 0; index <= last && index < mostOf(written, 'maxItems'); index++) {
      const [read = ANYTHING] = nodesOfItem(reader, index)
      const writers = itemsOf(nodes, index)
      if (writers.some(isFalse)) break
      let renamed: string | undefined
      if (index < last && index >= writersLength)
        renamed = writers.length === 0 ? 'ITEM_ADDED_TO_OPEN' : 'ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN'
      if (index < last && index >= readersLength)
        renamed = isFalse(read) ? 'ITEM_REMOVED_FROM_CLOSED' : 'ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN'
      for (const found of this.nodes(read, writers)) {
        const guesses = (examples: Examples): Json[] => {
          const others = examples.array(written, Math.max(index + 1, leastOf(written, 'minItems')))
          return found.guesses(examples).map((guess) => others.toSpliced(index, 1, guess))
        }
        const kind = renamed === undefined ? found.kind : `${renamed}_CONTENT_MODEL`
        breaks.push({ ...found, kind, path: [index < last ? index : '[]', ...found.path], guesses })
      }
    }

    const { contains, minContains = 1, maxContains = Infinity } = reader
    const keepsContains = (node: Node): boolean =>
      node.contains !== undefined &&
      (node.minContains ?? 1) >= minContains &&
      (node.maxContains ?? Infinity) <= maxContains &&
      this.#includes(contains!, node.contains) &&
      (maxContains === Infinity || this.#includes(node.contains, contains!))
    if (contains !== undefined && !nodes.some(keepsContains))
      breaks.push(here(say.stricter('CONTAINS_NARROWED', 'a stricter "contains"')))
    return breaks
  }
}

function behindRef(node: Node): Node {
  return node.allOf?.length === 1 && Object.keys(node).length === 1 ? behindRef(node.allOf[0]!) : node
}

const kindsByNode = new WeakMap<Node, readonly Kind[]>()

/** The kinds that the types of a schema allow. Its other keywords may allow less. */
function kindsOf(node: Node): readonly Kind[] {
  let kinds = kindsByNode.get(node)
  if (kinds === undefined) {
    kinds = KINDS.filter((kind) => {
      const takes = (part: Node): boolean => kindsOf(part).includes(kind)
      return (
        allows(node, kind) &&
        node.allOf?.every(takes) !== false &&
        node.anyOf?.some(takes) !== false &&
        node.oneOf?.some(takes) !== false
      )
    })
    kindsByNode.set(node, kinds)
  }
  return kinds
}

function lostValues(reader: Node, values: readonly Json[]): Break[] {
  const lost = values.filter((value) => !fits([reader], value))
  const words = say.lostValues(
    listed(
      lost.map((value) => printJson(value).slice(0, 60)),
      5,
    ),
  )
  return lost.length === 0 ? [] : [{ ...words, path: [], guesses: () => lost.slice(0, 5) }]
}
