/** Adds up the memory of a node. Preflight and the stack use this one sum (docs/sizing.md). */
import type { Described } from './companion.ts'
import { desiredIn } from './list.ts'

/** For the kernel, the system's services and people on the host. */
export const SYSTEM_MEMORY_MIB = 1024
/**
 * The brokers' limit counts the page cache of their logs, which the kernel gives to any process that needs memory. Their heaps
 * may take 40 % of the limit, and 20 % stay for their buffers. Companions may take the rest.
 */
const CACHE_SHARE = 0.4
/** Beside very small brokers, the console lives in the system's share. */
const LEAST_SHARED_MIB = 512

export interface NodeMemory {
  /** Without the system's share. */
  readonly memoryMiB: number
  /** Names each part of that sum. */
  readonly memoryParts?: string
}

export function nodeMemory(file: Described, services = desiredIn(file)): NodeMemory {
  const { broker, quorum } = file
  const parts = services.map(({ companion, desired }) => ({
    name: companion.name,
    mib: companion.memoryMiB(desired),
  }))
  const companionsMiB = parts.reduce((sum, { mib }) => sum + mib, 0)
  const sharedMiB = Math.min(
    companionsMiB,
    Math.max(LEAST_SHARED_MIB, Math.floor(broker.memoryMiB * CACHE_SHARE)),
  )
  return {
    memoryMiB: broker.memoryMiB + quorum.memoryMiB + companionsMiB - sharedMiB,
    memoryParts: [
      `broker ${broker.memoryMiB}`,
      `quorum ${quorum.memoryMiB}`,
      ...parts.map(({ name, mib }) => `${name} ${mib}`),
      ...(sharedMiB === 0 ? [] : [`less ${sharedMiB} of page cache that the broker can spare`]),
    ].join(', '),
  }
}

export function memoryText({ memoryMiB, memoryParts = `services ${memoryMiB}` }: NodeMemory): string {
  return `a node needs ${memoryMiB + SYSTEM_MEMORY_MIB} MiB (system ${SYSTEM_MEMORY_MIB}, ${memoryParts})`
}
