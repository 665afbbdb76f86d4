/** Repairs meta.properties of a log directory, or sets the directory's contents aside. Neither deletes anything. */
import { asUser, script, type Command } from './shell.ts'

/**
 * Comments out the line cluster.id. If no broker can read the file, it is only renamed. Prints the path of the
 * original. Owner and mode stay, and no other file is changed.
 *
 * Runs as `user`, who owns the directory. A broker could have put a link there that would lead root anywhere.
 */
export function repairMetaProperties(user: string, directory: string, timestamp: string): Command {
  return asUser(
    user,
    script(
      `file="$1/meta.properties"; backup="$file.$2.bak"; new=$(mktemp "$file.XXXXXX")
trap 'rm -f "$new"' EXIT
if grep -q '^[[:space:]]*version[[:space:]]*[=:][[:space:]]*[01][[:space:]]*$' "$file"; then
  cp -p --no-clobber "$file" "$backup"; sync "$backup"
  sed 's/^[[:space:]]*cluster\\.id[[:space:]]*[=:].*$/#&/' "$file" > "$new"
  chmod --reference="$file" "$new"
  sync "$new"; mv -fT "$new" "$file"
else
  mv -nT "$file" "$backup"
fi
sync "$1"; echo "$backup"`,
      directory,
      timestamp,
    ),
  )
}

/**
 * Moves the contents of these directories into a folder at the top of their log directory, which may be a mount point. Prints that folder
 * for each. Extra brokers' folders stay unless they are named. meta.properties moves last, so the broker refuses a half-moved directory.
 */
export function setAsideDirectories(directories: readonly string[], timestamp: string): Command {
  return script(
    `name="set-aside.$1"; shift
for directory; do
  case \${directory##*/} in
    broker.[0-9]*) aside="\${directory%/*}/$name"; mkdir -p "$aside"; mv "$directory" "$aside/" ;;
    *)
      aside="$directory/$name"; mkdir -p "$aside"
      for entry in "$directory"/* "$directory"/.[!.]* "$directory"/..?*; do
        case \${entry##*/} in
          set-aside.*Z | meta.properties | lost+found) continue ;;
          broker.*[!0-9]*) ;;
          broker.*) continue ;;
        esac
        if [ -e "$entry" ] || [ -L "$entry" ]; then mv "$entry" "$aside/"; fi
      done
      sync "$directory" "$aside"
      if [ -e "$directory/meta.properties" ]; then mv "$directory/meta.properties" "$aside/"; fi ;;
  esac
  sync "$aside" "$aside/.."; echo "$aside"
done`,
    timestamp,
    ...directories,
  )
}

export function foldersIn(stdout: string): string[] {
  return [...new Set(stdout.trim().split('\n'))]
}

export function timestampOf(ms: number): string {
  return new Date(ms).toISOString().replaceAll(/[:.]/g, '-')
}
