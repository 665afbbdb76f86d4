/** One topic may have several Protobuf messages. Values are plain objects, so the name of each value's message is kept beside it. */

const names = new WeakMap<object, string>()

export function rememberMessageName(value: unknown, name: string): void {
  if (typeof value === 'object' && value !== null) names.set(value, name)
}

/** The full name of the Protobuf message, for an object that a serde has read. A copy of that object has no name. */
export function messageNameOf(value: unknown): string | undefined {
  return names.get(value as object)
}
