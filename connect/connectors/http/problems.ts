/** Checks for both HTTP sinks. They do not show values, because addresses and headers often have secrets. */
import type { Problem } from '../../plugin/settings.ts'

export function problemOf(key: string, check: () => unknown): Problem[] {
  try {
    check()
    return []
  } catch (error) {
    return [{ key, message: `Invalid value for configuration ${key}: ${(error as Error).message}` }]
  }
}

/** `needs` lists the keys that each value of `choice` needs. */
export function missingFor<Key extends string>(
  values: Readonly<Record<Key, unknown>>,
  choice: NoInfer<Key>,
  needs: Readonly<Record<string, readonly NoInfer<Key>[]>>,
): Problem[] {
  const chosen = String(values[choice])
  return (needs[chosen] ?? [])
    .filter((key) => !values[key])
    .map((key) => ({ key, message: `${choice}=${chosen} needs ${key}.` }))
}
