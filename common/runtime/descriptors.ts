/** Reserves file descriptors for storage, the other brokers and the quorum, so that clients cannot take all of them. */
import { readFileSync } from 'node:fs'

const MAX_KEPT_BACK = 4096

const limit = descriptorLimit()
const keptBack = Math.min(MAX_KEPT_BACK, Math.floor(limit / 2))

/**
 * The first descriptor that is reserved for the broker. The system always assigns the lowest free number. So a
 * client's connection gets this number or a higher one only if few are left, and is then refused.
 */
export const FIRST_KEPT_BACK = limit - keptBack
/** Maximum number of files that storage keeps open. */
export const STORAGE_DESCRIPTORS = Math.floor(keptBack / 2)

/** Reads RLIMIT_NOFILE. Node raises it as far as possible when it starts. */
function descriptorLimit(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity)
  } catch {
    return Infinity
  }
}
