/**
 * A migration can give a field another decimal scale or unit of time. Classes that were generated from the former schema would take
 * the new bytes for the old type. So in Avro and JSON Schema, the field becomes a union. Its first branch is today's type inside a
 * wrapper, which those classes refuse. The other branches are its former types, so each registry finds the version backward compatible.
 * Our codecs hide the union: the field has today's type.
 */
import { type Meaning, misreadingOf } from '../../common/logical-types.ts'

/** The property that marks a wrapper in a schema. */
export const WRAPPER = 'brokerkit.wrapper'

/** The types of one format. Its branches are never null. */
export interface Branching<T> {
  /** Returns any other type as it is. */
  unwrapped(branch: T): T
  /** `kinds` leads through the collections to the items, as in ['array', 'bytes']. */
  describe(type: T): { readonly kinds: readonly string[]; readonly meaning: Meaning | undefined }
  /** Whether a reader of one type takes the bytes of the other. */
  areAlike(a: T, b: T): boolean
}

export const wordOf = ({ text }: Meaning): string =>
  text
    .replace(/^(the type|the|a) /, '')
    .replace('-', 'minus_')
    .replaceAll(/\W/g, '_')

/**
 * The branches for a field that had the branches `formers`, or undefined if it needs no union. A wrapper's only field has the name
 * `label`. It differs for each type, because Java also matches two records by their fields.
 */
export function branchesAfter<T>(
  own: T,
  formers: readonly T[],
  format: Branching<T>,
  wrap: (label: string, isNew: boolean) => T,
): T[] | undefined {
  const labelOf = (branch: T): string => {
    const { kinds, meaning } = format.describe(format.unwrapped(branch))
    return [...kinds.slice(0, -1), meaning ? wordOf(meaning) : kinds.at(-1)].join('_of_')
  }
  const isMisread = (former: T): boolean =>
    misreadingOf('', format.describe(former).meaning, format.describe(own).meaning, true).some(
      ({ isCertain }) => isCertain,
    )
  const isRetyped = formers.some((one) => format.unwrapped(one) !== one)
  if (!isRetyped && (formers.length !== 1 || !isMisread(formers[0]!))) return undefined
  // The registry judges any other change of the type.
  if (!formers.some((one) => format.areAlike(own, format.unwrapped(one)))) return undefined
  const same = formers.find((one) => labelOf(one) === labelOf(own))
  const isBare = same !== undefined && format.unwrapped(same) === same
  return [isBare ? own : wrap(labelOf(own), same === undefined), ...formers.filter((one) => one !== same)]
}
