/** Starts and stops the console or the worker of a host. */
import type { Companion } from './host-layout.ts'
import { asRoot, script, type Command } from './shell.ts'

/** Loads the unit, and starts it now and at each boot. Ends when the process runs, which is before it listens. */
export function restartCompanion({ unit, user }: Companion): Command {
  return asRoot(
    script(
      `systemctl enable --quiet --no-reload "$1"; systemctl daemon-reload
id "$2" > /dev/null 2>&1 || useradd --system --user-group --no-create-home --home-dir / --shell /usr/sbin/nologin "$2"
systemctl restart "$1"`,
      unit,
      user,
    ),
  )
}

export function removeCompanionUser({ user }: Companion): Command {
  return asRoot(script('if id "$1" > /dev/null 2>&1; then userdel "$1"; fi', user))
}

/** Does nothing on a host without our service. Prints a line if the unit's state changes. */
export function switchCompanion({ unit, settings }: Companion, how: 'start' | 'stop'): Command {
  return asRoot(
    script(
      `[ -e "$3" ] || exit 0
case "$1 $(systemctl is-active "$2")" in 'start active' | 'stop inactive') exit 0 ;; esac
systemctl "$1" "$2"; echo "$1"`,
      how,
      unit,
      settings,
    ),
  )
}
