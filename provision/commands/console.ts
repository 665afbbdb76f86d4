/** Starts, stops and finds the console of a host, and tells it of planned work. */
import { CONSOLE_FILES, CONSOLE_STATE_FOLDER, CONSOLE_UNIT, PLANNED_FILE } from './host-layout.ts'
import { asRoot, script, type Command } from './shell.ts'

/** systemd/console.service names it. */
const SYSTEM_USER = 'brokerkit-console'

/** Loads the unit, and starts it now and at each boot. Ends when the process runs, which is before it listens. */
export function restartConsole(): Command {
  return asRoot(
    script(
      `systemctl enable --quiet --no-reload "$1"; systemctl daemon-reload
id "$2" > /dev/null 2>&1 || useradd --system --user-group --no-create-home --home-dir / --shell /usr/sbin/nologin "$2"
systemctl restart "$1"`,
      CONSOLE_UNIT,
      SYSTEM_USER,
    ),
  )
}

export function removeConsoleUser(): Command {
  return asRoot(script('if id "$1" > /dev/null 2>&1; then userdel "$1"; fi', SYSTEM_USER))
}

/** Does nothing on a host without our console. Prints a line if the unit's state changes. */
export function switchConsole(how: 'start' | 'stop'): Command {
  return asRoot(
    script(
      `[ -e "$3" ] || exit 0
case "$1 $(systemctl is-active "$2")" in 'start active' | 'stop inactive') exit 0 ;; esac
systemctl "$1" "$2"; echo "$1"`,
      how,
      CONSOLE_UNIT,
      CONSOLE_FILES.settings,
    ),
  )
}

/** Prints the host's time in milliseconds, the console's pid or 0, and the first line of the file in which it says where it listens. */
export function lookForConsole(addressFile: string): Command {
  return asRoot(
    script(
      `date +%s%3N; systemctl show --property=MainPID --value "$1"
dd if="$2" iflag=nofollow,nonblock bs=4K count=1 status=none 2>/dev/null || true`,
      CONSOLE_UNIT,
      `${CONSOLE_STATE_FOLDER}/${addressFile}`,
    ),
  )
}

/** Replaces the file of planned work, and dates it back by `ageSeconds`. Does nothing on a host without a console. */
export function putPlannedWork(json: string, ageSeconds: number): Command {
  return asRoot(
    script(
      `[ -e "$4" ] || exit 0
umask 022; printf '%s\\n' "$2" > "$1.$$"; touch -d "$3 seconds ago" "$1.$$"; mv -fT "$1.$$" "$1"`,
      PLANNED_FILE,
      json,
      String(ageSeconds),
      CONSOLE_FILES.settings,
    ),
  )
}
