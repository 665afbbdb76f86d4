/** Prints an output file and follows it as it grows, even when copytruncate rotates it, until stdin is closed. */
import { asRoot, script, type Command } from './shell.ts'

/** A line of its own between the backlog and new output. */
export const CAUGHT_UP = '--8<-- caught up'

/**
 * etcd logs this for each heartbeat to a member whose machine is off. That is 20 lines a second, half of all that the
 * nodes log then.
 */
const HEARTBEATS = 'dropped internal Raft message'

/**
 * How much existing output to print: the last lines, or the last bytes. With bytes, the first line may be incomplete.
 */
export type Backlog = { readonly lines: number } | { readonly bytes: number }

/**
 * Prints the backlog, CAUGHT_UP and, if `follow` is set, what is appended later. Prints the lines that contain `only`,
 * or by default all except HEARTBEATS. The command ends with its stdin, so a lost connection leaves no process behind.
 */
export function followFile(file: string, backlog: Backlog, follow: boolean, only?: string): Command {
  const [unit, count] = 'lines' in backlog ? ['--lines', backlog.lines] : ['--bytes', backlog.bytes]
  return asRoot(
    script(
      `size=$(stat -c %s "$1" 2>/dev/null || echo 0)
head -c "$size" "$1" 2>/dev/null | grep "$4" -e "$5" | tail "$2" || true
echo '${CAUGHT_UP}'
[ "$3" = follow ] || exit 0
tail --pid=$$ -c "+$((size + 1))" -F "$1" 2>/dev/null | grep --line-buffered "$4" -e "$5" &
trap "kill $! 2>/dev/null" EXIT
cat > /dev/null`,
      file,
      `${unit}=${count}`,
      follow ? 'follow' : 'once',
      ...(only === undefined ? ['-aFv', HEARTBEATS] : ['-aF', only]),
    ),
  )
}
