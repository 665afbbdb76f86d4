/**
 * Prints the end of a service's output and of systemd's messages about it. `doctor` searches them for known problems.
 */
import { AUDIT_MARK } from './log-line.ts'
import { asRoot, script, type Command } from './shell.ts'

const FILE_BYTES = 128 * 1024
const JOURNAL_LINES = 100
/** How much of the output file is filtered to find the last lines. */
const LOOKED_AT_BYTES = 8 * 1024 * 1024
/** Members of the quorum log these lines several times a second while another member is away. */
const NOISE =
  '^\\{"level":"debug"|dropped internal Raft message|prober detected unhealthy status|failed to reach the peer URL|failed to get version|lost TCP streaming connection'
const TLS_MARK = '"part":"tls"'
const FAILED_HANDSHAKE = '"msg":"TLS handshake failed"'
const TURNED_AWAY = `${FAILED_HANDSHAKE}|"msg":"login failed"|"reason":"the client speaks TLS`
const SECURITY_LINES = 300

/**
 * Prints systemd's lines, each after its time in seconds since the epoch, then a line "--", then the end of the output
 * file. The first line of that file's part may be incomplete. Leaves out what askSecurityWords() is for.
 */
export function askLastWords(unit: string, outputFile: string, bytes = FILE_BYTES): Command {
  return asRoot(
    script(
      `journalctl --unit="$1" --lines=${JOURNAL_LINES} --no-pager --output=short-unix --quiet 2>/dev/null || true
echo --
tail -c ${LOOKED_AT_BYTES} "$2" 2>/dev/null | grep -avE '${NOISE}|${AUDIT_MARK}|${TLS_MARK}' | tail -c "$3"`,
      unit,
      outputFile,
      String(bytes),
    ),
  )
}

/**
 * Prints the broker's last lines about its own certificates, then about clients that it has turned away. Each kind has its
 * own limit, so that clients cannot crowd out the first kind.
 */
export function askSecurityWords(outputFile: string): Command {
  return asRoot(
    script(
      `export LC_ALL=C
grep -saF '${TLS_MARK}' "$1" | grep -aF '"listener":' | grep -avF '${FAILED_HANDSHAKE}' | tail -n ${SECURITY_LINES}
tail -c ${LOOKED_AT_BYTES} "$1" 2>/dev/null | grep -aE '${TURNED_AWAY}' | tail -n ${SECURITY_LINES}`,
      outputFile,
    ),
  )
}
