/**
 * In JSON Schema a default is only an annotation, so an optional property stays missing. But the compatibility rules let a new version
 * require a property that has a default. Older records fit that version only with the default, so they get it.
 */
import { JsonNumber, MAX_JSON_DEPTH, setMember, type Json } from '../exact-json.ts'
import { DataError } from '../format.ts'
import { itemsOf, membersOf } from './cases.ts'
import { allows, childrenOf, defaultOf, withAllOf, type Kind, type Node } from './model.ts'
import { valueOf } from './numbers.ts'

/** The defaults for one place in a record. */
export class Defaults {
  readonly #forObjects: Node[]
  readonly #forArrays: Node[]
  readonly #values = new Map<string, Json | undefined>()
  readonly #tupleLength: number
  /** The key is the name of a listed property, or the index of an item. */
  readonly #inner = new Map<string | number, Defaults>()
  /** The places of a recursive schema share one object. */
  readonly #shared: Map<Node, Defaults>

  /** Undefined if the schema has no default. */
  static of(root: Node): Defaults | undefined {
    const nodes = new Set([root])
    for (const node of nodes) for (const child of childrenOf(node)) nodes.add(child)
    return [...nodes].some((node) => node.default !== undefined) ? new Defaults([root], new Map()) : undefined
  }

  private constructor(nodes: Node[], shared: Map<Node, Defaults>) {
    this.#shared = shared
    this.#forObjects = certainFor(nodes, 'object')
    this.#forArrays = certainFor(nodes, 'array')
    this.#tupleLength = Math.max(0, ...this.#forArrays.map((node) => node.prefixItems?.length ?? 0))
    const required = new Set(this.#forObjects.flatMap((node) => node.required ?? []))
    for (const [name, property] of this.#forObjects.flatMap((node) => [...(node.properties ?? [])]))
      if (this.#values.get(name) === undefined)
        this.#values.set(name, required.has(name) ? defaultOf(property) : undefined)
  }

  addTo(value: unknown, depth = 0): void {
    if (!hasParts(value)) return
    if (depth > MAX_JSON_DEPTH)
      throw new DataError(`The record is nested more than ${MAX_JSON_DEPTH} levels deep.`)
    for (const [step, part] of Array.isArray(value) ? value.entries() : Object.entries(value))
      if (hasParts(part))
        this.#at(typeof step === 'number' ? Math.min(step, this.#tupleLength) : step).addTo(part, depth + 1)
    if (Array.isArray(value)) return
    for (const [name, json] of this.#values)
      if (json !== undefined && !Object.hasOwn(value, name)) setMember(value, name, valueOf(json))
  }

  #at(step: string | number): Defaults {
    const known = this.#inner.get(step)
    if (known !== undefined) return known
    const nodes =
      typeof step === 'number' ? itemsOf(this.#forArrays, step) : membersOf(this.#forObjects, step)
    if (nodes.length > 1) return new Defaults(nodes, this.#shared)
    const [node = NO_SCHEMA] = nodes
    const inner = this.#shared.get(node) ?? new Defaults(nodes, this.#shared)
    this.#shared.set(node, inner)
    if (typeof step === 'number' || this.#values.has(step)) this.#inner.set(step, inner)
    return inner
  }
}

const NO_SCHEMA: Node = {}

const hasParts = (value: unknown): value is Record<string, unknown> | unknown[] =>
  typeof value === 'object' && value !== null && !(value instanceof JsonNumber)

/** A branch of `anyOf` or `oneOf` counts only if no other branch has its type. */
function certainFor(nodes: Node[], kind: Kind): Node[] {
  const choices = withAllOf(nodes).map((node) =>
    (node.anyOf ?? node.oneOf ?? []).filter((choice) =>
      withAllOf([choice]).every((part) => allows(part, kind)),
    ),
  )
  return withAllOf([...nodes, ...choices.filter((list) => list.length === 1).flat()])
}
