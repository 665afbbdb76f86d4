/** Looks at files and folders of a host, and replaces them as a whole. */
import { asRoot, asUser, script, type Command } from './shell.ts'

/** Owner and mode of a file: "kafka:kafka", "0640". */
export interface Access {
  readonly owner: string
  readonly mode: string
}

/** What `lookAt` found at a path. */
export interface Found extends Access {
  readonly kind: 'file' | 'folder' | 'link' | 'other'
  /** Only for files: the digest of the content. */
  readonly sha256?: string
}

/**
 * Begins a script whose first value is a path. In a folder where other users may write, a link could lead root
 * anywhere.
 */
export const REFUSE_LINK = `if [ -L "$1" ]; then echo "$1 is a link, which is not followed" >&2; exit 1; fi`

/** Prints "kind owner mode sha256" for a path, or "absent". */
export function lookAt(path: string): Command {
  return asRoot(
    script(
      `if [ -L "$1" ]; then kind=link
elif [ -f "$1" ]; then kind=file
elif [ -d "$1" ]; then kind=folder
elif [ -e "$1" ]; then kind=other
else echo absent; exit 0; fi
sum=-; if [ "$kind" = file ]; then sum=$(sha256sum < "$1"); fi
echo "$kind $(stat -c '%U:%G 0%a' "$1") \${sum%% *}"`,
      path,
    ),
  )
}

export function parseLook(stdout: string): Found | undefined {
  const [kind, owner, mode, sha256] = stdout.trim().split(' ')
  if (kind === 'absent') return undefined
  if (owner === undefined || mode === undefined || sha256 === undefined) {
    throw new Error(`unexpected output of a file check: ${stdout.slice(0, 200)}`)
  }
  const found = { kind: kind as Found['kind'], owner, mode: normalMode(mode) }
  return kind === 'file' ? { ...found, sha256 } : found
}

/** Returns four octal digits, such as "0640". */
export function normalMode(mode: string): string {
  return Number.parseInt(mode, 8).toString(8).padStart(4, '0')
}

/** Replaces a file with stdin. Readers see either the old or the new content, even after a power cut. */
export function putFile(path: string, { owner, mode }: Access): Command {
  return asRoot(
    script(
      `new="$1.new"; umask 077; trap 'rm -f "$new"' EXIT
cat > "$new"; chown "$2" "$new"; chmod "$3" "$new"
sync "$new"; mv -fT "$new" "$1"; sync "$(dirname "$1")"`,
      path,
      owner,
      mode,
    ),
  )
}

/** Corrects only the owner and mode of a file or folder. */
export function setAccess(path: string, { owner, mode }: Access): Command {
  return asRoot(script(`${REFUSE_LINK}; chown "$2" "$1"; chmod "$3" "$1"`, path, owner, mode))
}

/** Creates an empty file in a folder of that user, where root must not write. */
export function putMark(path: string, user: string): Command {
  return asUser(user, script('touch "$1"; sync "$1" "$(dirname "$1")"', path))
}

export function removeFile(path: string): Command {
  return asRoot(script('rm -f "$1"', path))
}

/** Creates a folder with its parents, or corrects its owner and mode. The folder's content is not changed. */
export function putFolder(path: string, { owner, mode }: Access): Command {
  return asRoot(
    script(
      `${REFUSE_LINK}; [ -d "$1" ] || mkdir -p "$1"; chown "$2" "$1"; chmod "$3" "$1"`,
      path,
      owner,
      mode,
    ),
  )
}

/** Creates a file to which programs append, or corrects its owner and mode. Never changes its content. */
export function putAppendedFile(path: string, { owner, mode }: Access): Command {
  return asRoot(
    script(`${REFUSE_LINK}; [ -e "$1" ] || : > "$1"; chown "$2" "$1"; chmod "$3" "$1"`, path, owner, mode),
  )
}

/** Prints the first MiB of the file $1. Settings are never longer. It follows no link and waits for no pipe. */
export const READ_FILE = 'dd if="$1" iflag=nofollow,nonblock,fullblock bs=1M count=1 status=none'

export function readFile(path: string): Command {
  return asRoot(script(`${REFUSE_LINK}; ${READ_FILE}`, path))
}
