/** Reads a schema with its references. A `$ref` leads only into these texts, never to the network or a disk. */
import { JsonError, parseJson, type Json, type JsonObject } from '../exact-json.ts'
import { MAX_SCHEMA_BYTES, SchemaError, type References } from '../format.ts'
import { pointerStep, readKeywords, wrong } from './keywords.ts'
import { besideOf, childrenOf, type Node } from './model.ts'

const DRAFTS = new Map([
  ['draft-04', 4],
  ['draft-06', 6],
  ['draft-07', 7],
  ['draft/2019-09', 2019],
  ['draft/2020-12', 2020],
])
/** The address of a schema without an `$id`. It only serves to resolve relative addresses. */
const OWN_ADDRESS = 'schema://registry/'
const MAX_CHAIN = 100

/** What a schema inherits from the schemas around it. */
interface Scope {
  readonly address: string
  readonly draft: number | undefined
}

interface Target {
  readonly json: Json
  readonly place: string
  readonly scope: Scope
}

export function parseSchema(text: string, references: References): { json: Json; root: Node } {
  const nodes = new Map<JsonObject, Node>()
  const places = new Map<Node, string>()
  /** The key is the address of a target. An anchor ends in `#name`. */
  const targets = new Map<string, Target>()
  const byName = new Map<string, Target>()
  const links = new Map<Node, { keyword: string; ref: string; scope: Scope }[]>()
  const dynamicAnchors: Json[] = []

  function nodeOf(json: Json, place: string, outer: Scope): Node {
    if (typeof json === 'boolean') return json ? {} : { kinds: [] }
    if (!(json instanceof Map))
      return wrong(place === '#' ? 'The schema' : place, json, 'an object, true or false')
    if (nodes.has(json)) return nodes.get(json)!
    const node: Node = {}
    nodes.set(json, node)
    places.set(node, place)

    const draft = draftOf(json) ?? outer.draft
    // Up to draft 7, the keywords beside a $ref mean nothing.
    const isOnlyRef = json.has('$ref') && draft !== undefined && draft <= 7
    const scope = enter(json, place, { address: outer.address, draft }, isOnlyRef && !place.endsWith('#'))
    const child = (member: Json, at: string): Node => nodeOf(member, at, scope)
    if (!isOnlyRef) readKeywords(node, json, place, draft, child)
    if (json.has('default')) node.default = json.get('default')!
    for (const keyword of ['definitions', '$defs']) {
      const definitions = json.get(keyword)
      if (!(definitions instanceof Map)) continue
      for (const [name, member] of definitions)
        if (member instanceof Map) child(member, `${place}/${keyword}${pointerStep(name)}`)
    }
    for (const keyword of ['$ref', '$dynamicRef', '$recursiveRef']) {
      const ref = json.get(keyword)
      if (ref === undefined) continue
      if (typeof ref !== 'string') wrong(`${place}/${keyword}`, ref, 'a string')
      links.set(node, [...(links.get(node) ?? []), { keyword, ref, scope }])
    }
    return node
  }

  /** Notes the addresses of a schema, and returns its scope. */
  function enter(json: JsonObject, place: string, outer: Scope, ignoresId: boolean): Scope {
    const id = ignoresId ? undefined : json.get(outer.draft === 4 ? 'id' : '$id')
    const [relative = '', fragment] = typeof id === 'string' ? id.split('#') : []
    const scope = { ...outer, address: addressOf(relative, outer.address) }
    const add = (address: string): unknown =>
      targets.has(address) || targets.set(address, { json, place, scope })
    add(scope.address)
    for (const anchor of [fragment, json.get('$anchor'), json.get('$dynamicAnchor')])
      if (typeof anchor === 'string') add(`${scope.address}#${anchor}`)
    dynamicAnchors.push(json.get('$dynamicAnchor') ?? (json.get('$recursiveAnchor') === true ? '' : null))
    return scope
  }

  function follow(keyword: string, ref: string, scope: Scope, from: string): Node {
    const fail = (right: string): never => wrong(`${from}/${keyword}`, ref, right)
    const [relative = '', encoded = ''] = ref.split('#')
    const fragment = decode(encoded)
    if (keyword !== '$ref' && dynamicAnchors.filter((anchor) => anchor === fragment).length > 1)
      fail('the address of one schema, but several schemas have that anchor. Use $ref')
    const document =
      targets.get(addressOf(relative, scope.address)) ??
      byName.get(relative) ??
      fail(
        'an address in this schema, or the name of a reference. Register the other schema, and add a reference to it',
      )
    const isPointer = fragment === '' || fragment.startsWith('/')
    const start = isPointer ? document : targets.get(`${addressOf('', document.scope.address)}#${fragment}`)
    let json = start?.json
    for (const step of isPointer ? fragment.split('/').slice(1) : []) {
      const name = step.replaceAll('~1', '/').replaceAll('~0', '~')
      json = json instanceof Map ? json.get(name) : Array.isArray(json) ? json[Number(name)] : undefined
    }
    if (json === undefined) return fail('the address of a schema, but nothing is there')
    return nodeOf(json, start!.place + (isPointer ? fragment : ''), start!.scope)
  }

  function addDocument(name: string, json: Json, address: string): Node {
    const place = `${name}#`
    const node = nodeOf(json, place, { address, draft: undefined })
    const target = [...targets.values()].find((known) => known.json === json) ?? {
      json,
      place,
      scope: { address, draft: undefined },
    }
    if (!targets.has(address)) targets.set(address, target)
    byName.set(name, target)
    return node
  }

  const json = readText(text, 'The schema')
  const root = addDocument('', json, OWN_ADDRESS)
  for (const [name, other] of references)
    addDocument(
      name,
      readText(other, `The reference ${name}`),
      addressOf(name, byName.get('')!.scope.address),
    )

  // A definition that nothing uses may have a $ref to anywhere, as in other registries.
  const used = new Set([root])
  for (const node of used) {
    for (const { keyword, ref, scope } of links.get(node) ?? [])
      (node.allOf ??= []).push(follow(keyword, ref, scope, places.get(node)!))
    simplifyUnevaluated(node)
    for (const child of childrenOf(node)) used.add(child)
  }
  refuseCircles(used, places)
  return { json, root }
}

function readText(text: string, what: string): Json {
  const bytes = Buffer.byteLength(text)
  if (bytes > MAX_SCHEMA_BYTES)
    throw new SchemaError(`${what} has ${bytes} bytes. The limit is ${MAX_SCHEMA_BYTES}.`)
  try {
    return parseJson(text)
  } catch (error) {
    throw error instanceof JsonError ? new SchemaError(`${what} is not valid. ${error.message}`) : error
  }
}

/** An unknown `$schema` counts as none. */
function draftOf(json: JsonObject): number | undefined {
  const address = json.get('$schema')
  if (typeof address !== 'string') return undefined
  const [, name = ''] = /^https?:\/\/json-schema\.org\/(.+)\/schema#?$/.exec(address) ?? []
  if (/^draft-0[0-3]$/.test(name)) wrong('$schema', address, 'draft 4, 6, 7, 2019-09 or 2020-12')
  return DRAFTS.get(name)
}

function addressOf(relative: string, base: string): string {
  if (relative === '') return base
  return URL.canParse(relative, base) ? new URL(relative, base).href : relative
}

function decode(fragment: string): string {
  try {
    return decodeURIComponent(fragment)
  } catch {
    return fragment
  }
}

/** Where no other schema judges the same value, these keywords mean the same as simpler ones, which can be compared. */
function simplifyUnevaluated(node: Node): void {
  if (besideOf(node).length > 0 || node.contains !== undefined) return
  if (node.unevaluatedProperties !== undefined) node.additionalProperties ??= node.unevaluatedProperties
  if (node.unevaluatedItems !== undefined) node.items ??= node.unevaluatedItems
  delete node.unevaluatedProperties
  delete node.unevaluatedItems
}

/** A schema may use itself for a part of a value. If it used itself for the same value, validation would never end. */
function refuseCircles(nodes: Set<Node>, places: Map<Node, string>): void {
  const heights = new Map<Node, number>()
  function heightOf(node: Node, depth: number): number {
    let height = heights.get(node)
    if (height === undefined && depth <= MAX_CHAIN)
      height = besideOf(node).reduce((most, other) => Math.max(most, heightOf(other, depth + 1) + 1), 0)
    if (height === undefined || height > MAX_CHAIN)
      throw new SchemaError(
        `${places.get(node) ?? 'The schema'} leads back to itself, or through more than ${MAX_CHAIN} schemas. Only its properties and items may use it again.`,
      )
    heights.set(node, height)
    return height
  }
  for (const node of nodes) heightOf(node, 0)
}
