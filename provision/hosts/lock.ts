/** Takes the lock of a host, so that only one provisioning run changes it at a time. */
import { HEARTBEAT, LOCKED, LOCK_EXPIRES_AFTER_SECONDS, LOCK_TAKEN, holdLock } from '../commands/lock.ts'
import { CommandFailed, HostError } from '../ssh/host-errors.ts'
import type { Node } from './node.ts'

export interface HostLock {
  readonly name: string
  /** False once the host has released the lock, because it heard nothing from this run for too long. */
  isHeld(): boolean
  release(): Promise<void>
}

/** `owner` tells other runs who has the lock, and since when. */
export async function takeLock({ host }: Node, owner: string): Promise<HostLock> {
  try {
    const held = await host.hold(holdLock(owner), (stdout) => stdout.includes(LOCKED))
    const beat = setInterval(() => held.write(HEARTBEAT), (LOCK_EXPIRES_AFTER_SECONDS * 1_000) / 6)
    beat.unref()
    return {
      name: host.name,
      isHeld: () => held.isAlive(),
      release: () => {
        clearInterval(beat)
        return held.release()
      },
    }
  } catch (error) {
    if (!(error instanceof CommandFailed) || error.output.exitCode !== LOCK_TAKEN) throw error
    const who = error.output.stdout.trim()
    throw new HostError(
      `${host.name}: another run holds the lock${who === '' ? '' : ` (${who})`}. Wait until that run ends. Its lock expires ` +
        `${LOCK_EXPIRES_AFTER_SECONDS} s after the host last heard from it.`,
    )
  }
}
