/** Finds a column or a field. The letter case matters only where two names differ in nothing else. */
export function named<T extends { readonly name: string }>(all: readonly T[], wanted: string): T | undefined {
  return (
    all.find(({ name }) => name === wanted) ??
    all.find(({ name }) => name.toLowerCase() === wanted.toLowerCase())
  )
}
