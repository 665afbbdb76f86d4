/** A list whose elements are made while they are encoded. So a long list takes neither a long turn nor memory. */

/** The encoder takes this in place of an array. It may walk through the list more than once. */
export interface LazyList<T> extends Iterable<T> {
  readonly length: number
}

/** A message in which any array may be a LazyList. */
export type WithLazyLists<T> = T extends readonly (infer Element)[]
  ? LazyList<WithLazyLists<Element>>
  : T extends Uint8Array
    ? T
    : { readonly [K in keyof T]: WithLazyLists<T[K]> }

export function lazyMap<T, R>(items: LazyList<T>, map: (item: T) => R): LazyList<R> {
  return {
    length: items.length,
    *[Symbol.iterator]() {
      for (const item of items) yield map(item)
    },
  }
}
