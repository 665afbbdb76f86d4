/** Checks and fetches what the broker needs to log in at Vault or AWS KMS. */
import { asRoot, script, type Command } from './shell.ts'

/** Prints "readable" if the file is not empty and the user may read it. The user need not exist. */
export function lookForReadable(file: string, user: string): Command {
  return asRoot(
    script(
      'if [ -f "$1" ] && [ -s "$1" ] && runuser --user "$2" -- test -r "$1" 2>/dev/null; then echo readable; fi',
      file,
      user,
    ),
  )
}

/** Runs a oneshot service. If it fails, prints its last words and systemd's three lines after them, and exits with 1. */
export function runOnce(unit: string): Command {
  return asRoot(
    script(
      `systemctl start "$1" 2>/dev/null && exit 0
journalctl --sync 2>/dev/null || true
journalctl --unit="$1" --lines=5 --no-pager --output=cat --quiet
exit 1`,
      unit,
    ),
  )
}
