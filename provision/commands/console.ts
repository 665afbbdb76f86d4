/** Finds the console of a host, and tells it of planned work. */
import { PRINT_TIME_MS } from './facts.ts'
import { CONSOLE_FILES, CONSOLE_STATE_FOLDER, CONSOLE_UNIT, PLANNED_FILE } from './host-layout.ts'
import { asRoot, script, type Command } from './shell.ts'

/** Prints the host's time in milliseconds, the console's pid or 0, and the first line of the file in which it says where it listens. */
export function lookForConsole(addressFile: string): Command {
  return asRoot(
    script(
      `${PRINT_TIME_MS}; systemctl show --property=MainPID --value "$1"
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
printf '%s\\n' "$2" > "$1.$$"; touch -d "$3 seconds ago" "$1.$$"; mv -fT "$1.$$" "$1"`,
      PLANNED_FILE,
      json,
      String(ageSeconds),
      CONSOLE_FILES.settings,
    ),
  )
}
