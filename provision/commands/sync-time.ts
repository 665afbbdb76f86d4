/** Measures how long a host's disk takes to sync a small write. A new host has no Node yet, so `dd` writes. */
import { asRoot, script, type Command } from './shell.ts'

const SYNCS = 100
const RECORD_BYTES = 4096
/** A stalled disk holds its writer, whatever signal that gets. So the command ends without the writer. */
const PATIENCE_SECONDS = 3

/**
 * Writes for a second at most, to a file that it removes. If `folder` does not exist yet, its nearest parent is measured.
 * If it has a `device`, nothing is measured until that is mounted.
 */
export function askSyncTime(folder: string, device = ''): Command {
  return asRoot(
    script(
      `# measure a sync
if [ -n "$2" ] && ! findmnt --mountpoint "$1" > /dev/null; then exit 0; fi
measure() {
  folder=$1; while [ ! -d "$folder" ]; do folder=$(dirname "$folder"); done
  file=$folder/.brokerkit-sync-$$
  trap 'rm -f "$file"' EXIT
  began=$(date +%s%N)
  timeout 1 dd if=/dev/zero of="$file" bs=${RECORD_BYTES} count=${SYNCS} conv=excl oflag=dsync || [ $? = 124 ]
  echo "$(($(date +%s%N) - began)) $(stat -c %s "$file")"
}
{ (measure "$1") 2> /dev/null & } | timeout ${PATIENCE_SECONDS} cat || echo "${PATIENCE_SECONDS * 1e9} 0"`,
      folder,
      device,
    ),
  )
}

/** Returns the mean in milliseconds. Undefined if the disk is not mounted, or takes no writes. */
export function parseSyncTime(stdout: string): number | undefined {
  const [, nanoseconds, bytes] = /^(\d+) (\d+)$/m.exec(stdout) ?? []
  return nanoseconds === undefined
    ? undefined
    : Number(nanoseconds) / 1e6 / Math.max(1, Number(bytes) / RECORD_BYTES)
}
