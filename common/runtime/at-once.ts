/**
 * Runs `action` for each of `items` in order, at most `limit` of them at the same time. After a failure no further
 * action starts. When the running ones have ended, rejects with the first failure.
 */
export async function atOnce<T>(
  limit: number,
  items: Iterable<T>,
  action: (item: T) => Promise<void>,
): Promise<void> {
  const iterator = items[Symbol.iterator]()
  let failure: { readonly error: unknown } | undefined
  const work = async (): Promise<void> => {
    for (let next = iterator.next(); !next.done && failure === undefined; next = iterator.next()) {
      try {
        await action(next.value)
      } catch (error) {
        failure ??= { error }
      }
    }
  }
  await Promise.all(Array.from({ length: limit }, work))
  if (failure !== undefined) throw failure.error
}
