/**
 * Lets only one provisioning run at a time change a host. A process on the host holds the lock and ends with our SSH
 * connection, so a run that dies releases it. The process also expects heartbeats. Without them it ends by itself,
 * because a connection can be lost silently (this machine is off, or the network is cut).
 */
import { asRoot, script, type Command } from './shell.ts'

const LOCK_FOLDER = '/run'
/** How long a lock outlives the last HEARTBEAT. */
export const LOCK_EXPIRES_AFTER_SECONDS = 60

export const LOCKED = 'locked'
/** Write this to stdin well before the lock expires. */
export const HEARTBEAT = '.'
/** The exit code if another run holds the lock. stdout then has that run's owner. */
export const LOCK_TAKEN = 75

/** Prints LOCKED, and holds the lock until stdin ends or no HEARTBEAT arrives. Other runs print `owner`. */
export function holdLock(
  owner: string,
  expiresAfterSeconds = LOCK_EXPIRES_AFTER_SECONDS,
  folder = LOCK_FOLDER,
): Command {
  return asRoot(
    script(
      `exec 9>> "$3/brokerkit-run.lock"
if ! flock --nonblock 9; then cat "$3/brokerkit-run.owner" 2>/dev/null || true; exit ${LOCK_TAKEN}; fi
echo "$1" > "$3/brokerkit-run.owner"
echo ${LOCKED}
while [ "$(timeout "$2" dd bs=1 count=1 2>/dev/null)" = ${HEARTBEAT} ]; do :; done
rm -f "$3/brokerkit-run.owner"`,
      owner,
      String(expiresAfterSeconds),
      folder,
    ),
  )
}
