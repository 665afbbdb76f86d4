/** The members of an object that is written. An instance of a class may keep its data in private fields, which `Object.entries` misses. */

export const HIDDEN_MEMBERS =
  'is an instance of a class whose fields are not visible. Pass a plain object, such as the result of toJSON()'

export interface Listed {
  has(name: string): boolean
}

/**
 * The object's own members, and the getters that the schema lists. `listed` gives undefined where the schema takes any name.
 * Returns undefined if that would be nothing, although the object has data.
 */
export function visibleMembers(
  object: object,
  listed?: () => Listed | undefined,
): [string, unknown][] | undefined {
  const members: [string, unknown][] = Object.entries(object)
  if (!isInstance(object)) return members
  const getters = gettersOf(Object.getPrototypeOf(object) as object).filter(
    (name) => !Object.hasOwn(object, name),
  )
  const names = getters.length > 0 ? listed?.() : undefined
  for (const name of getters) if (names?.has(name)) members.push([name, Reflect.get(object, name)])
  if (members.length > 0) return members
  const hasData =
    'toJSON' in object && typeof object.toJSON === 'function'
      ? hasContent(object.toJSON())
      : getters.length > 0 && names === undefined
  return hasData ? undefined : members
}

/** A plain object may come from another realm, with another `Object.prototype`. */
function isInstance(object: object): boolean {
  const prototype = Object.getPrototypeOf(object) as object | null
  return prototype !== Object.prototype && prototype !== null && Object.getPrototypeOf(prototype) !== null
}

function hasContent(json: unknown): boolean {
  return typeof json !== 'object' || Object.values(json ?? {}).some((member) => member !== undefined)
}

const knownGetters = new WeakMap<object, string[]>()

function gettersOf(prototype: object): string[] {
  if (!knownGetters.has(prototype)) {
    const own = Object.entries(Object.getOwnPropertyDescriptors(prototype)).flatMap(([name, property]) =>
      'get' in property ? name : [],
    )
    const inherited = isInstance(prototype) ? gettersOf(Object.getPrototypeOf(prototype) as object) : []
    knownGetters.set(prototype, [...new Set([...own, ...inherited])])
  }
  return knownGetters.get(prototype)!
}
