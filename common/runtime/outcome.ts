/**
 * Takes the result of work that ends later, as the resolvers of a promise do. A batch passes three layers on its way
 * to the log. With a promise and an `await` in each, these cost more than all checks of the batch.
 *
 * The work calls one of the two functions, once. They must not throw.
 */
export interface Outcome<T> {
  resolve(value: T): void
  reject(error: unknown): void
}

/** Begins the work, and returns its outcome as a promise. */
export function promised<T>(begin: (outcome: Outcome<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    begin({ resolve, reject })
  })
}
