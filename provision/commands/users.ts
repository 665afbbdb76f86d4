/** Manages the user that runs the services, and its right to use sudo without a password. */
import { asRoot, command, script, type Command } from './shell.ts'

const SUDO_GROUP = 'sudo'
/** The comment in /etc/passwd of a user that brokerkit created. Only such a user is ever removed. */
const OURS = 'made by brokerkit'
/**
 * Root writes to folders in this home. So root must own the home, because the owner of a folder can replace the folders
 * in it.
 */
const OWN_HOME = 'chown "root:$1" "$2"; chmod 0750 "$2"'

export interface FoundUser {
  readonly home: string
  /** The user that owns the home. Undefined if there is no home. */
  readonly homeOwner: string | undefined
  readonly groups: readonly string[]
  /** True if brokerkit created the user. */
  readonly isOurs: boolean
}

/**
 * Prints the user's home, its groups, the owner of the home or "-", and the comment. Prints "absent" if there is no
 * such user.
 */
export function lookAtUser(user: string): Command {
  return asRoot(
    script(
      `if entry=$(getent passwd "$1"); then home=$(echo "$entry" | cut -d: -f6); echo "$home"; id -nG "$1"
if [ -d "$home" ]; then stat -c %U "$home"; else echo -; fi; echo "$entry" | cut -d: -f5; else echo absent; fi`,
      user,
    ),
  )
}

export function parseUser(stdout: string): FoundUser | undefined {
  const [home, groups, owner, comment] = stdout.trim().split('\n')
  if (home === 'absent') return undefined
  if (home === undefined || groups === undefined) throw new Error(`not a user: ${stdout.slice(0, 200)}`)
  return {
    home,
    groups: groups.split(' '),
    homeOwner: owner === '-' ? undefined : owner,
    isOurs: comment === OURS,
  }
}

/**
 * Creates the user without a password. So it can be used only through sudo, root's su, or an SSH key that somebody
 * adds. A hardened host would give it no group of its own, and would let the account expire.
 */
export function createUser(user: string, home: string): Command {
  return asRoot(
    script(
      `[ -e "$2" ] || cp -r /etc/skel "$2"
if getent group "$1" > /dev/null; then group="--gid=$1"; else group=--user-group; fi
useradd --comment '${OURS}' "$group" --key PASS_MAX_DAYS=-1 --inactive -1 --no-create-home --home-dir "$2" --shell /bin/bash "$1"
${OWN_HOME}`,
      user,
      home,
    ),
  )
}

/** Creates the home, or makes root the owner of an existing one. */
export function makeHome(user: string, home: string): Command {
  return asRoot(script(`mkdir -p "$2"; ${OWN_HOME}`, user, home))
}

export function joinSudoGroup(user: string): Command {
  return asRoot(command('usermod', '--append', '--groups', SUDO_GROUP, user))
}

export function leaveSudoGroup(user: string): Command {
  return asRoot(command('gpasswd', '--delete', user, SUDO_GROUP))
}

export function isInSudoGroup(user: FoundUser): boolean {
  return user.groups.includes(SUDO_GROUP)
}

export function sudoersFile(user: string): string {
  return `/etc/sudoers.d/90-${user}`
}

export function sudoersText(user: string): string {
  return `# Written by brokerkit; kafkaUser.sudo in cluster.yaml: true keeps it, false takes it away.\n${user} ALL=(ALL) NOPASSWD: ALL\n`
}

/** Installs stdin as a sudoers file if visudo finds it valid. A broken file would lock everybody out of sudo. */
export function putSudoers(path: string): Command {
  return asRoot(
    script(
      `new=$(mktemp /run/brokerkit-sudoers.XXXXXX); trap 'rm -f "$new"' EXIT
cat > "$new"; chmod 0440 "$new"
visudo --check --quiet --file="$new"
install -o root -g root -m 0440 "$new" "$1"`,
      path,
    ),
  )
}
