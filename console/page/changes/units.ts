/** Lets a visitor type a setting with a unit. Kafka takes only milliseconds and bytes. */
import { UNIT_MS } from '../kit/format.ts'

const TIMES = new Map(Object.entries({ ...UNIT_MS, ms: 1 }))
const SIZES = new Map(
  Object.entries({
    b: 1,
    kb: 1e3,
    mb: 1e6,
    gb: 1e9,
    tb: 1e12,
    kib: 2 ** 10,
    mib: 2 ** 20,
    gib: 2 ** 30,
    tib: 2 ** 40,
  }),
)

/** "7d" for retention.ms is "604800000". Any other text stays, and the brokers judge it. */
export function plainValue(name: string, typed: string): string {
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]+)$/i.exec(typed.trim()) ?? []
  // A time needs lower case: "1M" may mean a month, and a retention of one minute would delete the records.
  const factor = name.endsWith('.ms')
    ? TIMES.get(unit)
    : name.endsWith('.bytes')
      ? SIZES.get(unit.toLowerCase())
      : undefined
  const value = Math.round(Number(amount) * (factor ?? Number.NaN))
  return Number.isSafeInteger(value) ? String(value) : typed
}

export function unitHint(name: string): string | undefined {
  if (name.endsWith('.ms')) return 'Milliseconds, or 30s, 12h, 7d'
  return name.endsWith('.bytes') ? 'Bytes, or 512KiB, 10GiB' : undefined
}
