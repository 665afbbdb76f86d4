/**
 * Reads what `status` reports about a host besides its units: the release in use, how full the disks of logs and
 * quorum are, and whether the services can use their files.
 */
import { STOPPED_WRITING } from './disk-state.ts'
import { asRoot, script, type Command } from './shell.ts'

export interface Vitals {
  /** Undefined if no release is in use. */
  readonly release: string | undefined
  /** The file systems that have the logs and the quorum's data. Both may be on one file system. */
  readonly logs: DiskSpace
  readonly quorum: DiskSpace
  /** True if the services' user can become root without a password. */
  readonly kafkaIsRoot: boolean
}

export interface DiskSpace {
  /** Space that is reserved for root is in neither number. */
  readonly usedBytes: number
  readonly freeBytes: number
  /** Both are 0 if the file system does not count inodes. */
  readonly usedInodes: number
  readonly freeInodes: number
}

/**
 * Prints the release in use or "-", then the disk space of each folder, or of its nearest existing parent. If the
 * sudoers file exists, prints "root" at the end.
 */
export function askVitals(
  home: string,
  logFolder: string,
  quorumFolder: string,
  sudoersFile: string,
): Command {
  return asRoot(
    script(
      `if [ -L "$1/current" ]; then basename "$(readlink "$1/current")"; else echo -; fi
for folder in "$2" "$3"; do
  while [ ! -d "$folder" ]; do folder=$(dirname "$folder"); done
  df -B1 --output=used,avail,iused,iavail "$folder" | sed 1d
done
if [ -e "$4" ]; then echo root; fi`,
      home,
      logFolder,
      quorumFolder,
      sudoersFile,
    ),
  )
}

export function parseVitals(stdout: string): Vitals {
  const [release, logs = '', quorum = '', root] = stdout.trim().split('\n')
  return {
    release: release === '-' ? undefined : release,
    logs: parseSpace(logs),
    quorum: parseSpace(quorum),
    kafkaIsRoot: root === 'root',
  }
}

export interface SystemFacts {
  /** The root file system. */
  readonly disk: DiskSpace
  readonly hasLogrotate: boolean
  /** What shows that the host needs a reboot. */
  readonly rebootReason: string | undefined
}

/**
 * Debian writes no /run/reboot-required by default, so this also looks for a kernel that was installed since the boot. One that was
 * there before does not count, because the boot loader has passed it over.
 */
export function askSystem(root = ''): Command {
  return asRoot(
    script(
      `df -B1 --output=used,avail,iused,iavail "$1/" | sed 1d
if [ -x "$1/usr/sbin/logrotate" ]; then echo logrotate; else echo -; fi
kernel=$(find "$1/boot" -maxdepth 1 -type f -name 'vmlinuz-*' -newerct "@$(sed -n 's/^btime //p' "$1/proc/stat")" -printf '%f\\n' 2>/dev/null | sort -V | tail -n 1)
if [ -e "$1/run/reboot-required" ]; then echo "/run/reboot-required exists"
elif printf '%s\\n' "vmlinuz-$(uname -r)" "$kernel" | sort -VC; then echo "/boot/$kernel was installed after the last boot"; fi`,
      root,
    ),
  )
}

export function parseSystem(stdout: string): SystemFacts {
  const [disk = '', logrotate, rebootReason] = stdout.trim().split('\n')
  return { disk: parseSpace(disk), hasLogrotate: logrotate === 'logrotate', rebootReason }
}

/** Prints the name of each log that a broker has set aside. `dataFolder` also stands for the folders whose names begin with it. */
export function listStrays(dataFolder: string): Command {
  return asRoot(
    script(
      `for log in "$1"*/*-stray "$1"*/broker.*/*-stray; do
  if [ -d "$log" ]; then echo "\${log##*/}"; fi
done`,
      dataFolder,
    ),
  )
}

export interface FileAccess {
  /** The files and folders that exist, but that the services' user cannot read. */
  readonly unreadable: readonly string[]
  /** The files that the services' settings name, but that do not exist. */
  readonly missing?: readonly string[]
  /** The mount points of the data folders that are mounted read-only. */
  readonly readOnly: readonly string[]
}

/** `dataFolder` also stands for the folders whose names begin with it. */
export function askAccess(
  user: string,
  dataFolder: string,
  configFolder: string,
  files: readonly string[],
): Command {
  return asRoot(
    script(
      `user=$1; data=$2; config=$3; shift 3
for folder in "$data"*; do
  findmnt --noheadings --raw --output TARGET,OPTIONS --target "$folder" | tail -n 1 | sed -nE 's/^([^ ]*) (.*,)?(${STOPPED_WRITING.join('|')})(,.*)?$/read-only \\1/p'
done
for file; do
  shift
  if [ -e "$file" ]; then set -- "$@" "$file"
  elif grep -qsF "$file" "$config/server.properties" "$config/quorum.json"; then echo "missing $file"; fi
done
runuser --user "$user" -- sh -c 'for file; do [ -r "$file" ] || echo "unreadable $file"; done' sh "$@" 2>/dev/null || true`,
      user,
      dataFolder,
      configFolder,
      ...files,
    ),
  )
}

export function parseAccess(stdout: string): FileAccess {
  const after = (word: string): string[] => [
    ...new Set(
      stdout.split('\n').flatMap((line) => (line.startsWith(word) ? [line.slice(word.length)] : [])),
    ),
  ]
  return { unreadable: after('unreadable '), missing: after('missing '), readOnly: after('read-only ') }
}

/** Used space in percent of the space that we can use. */
export function usedPercent({ usedBytes, freeBytes }: DiskSpace): number {
  const totalBytes = usedBytes + freeBytes
  return totalBytes === 0 ? 0 : Math.round((usedBytes / totalBytes) * 100)
}

/** df prints "-" for numbers that a file system does not have. */
function parseSpace(line: string): DiskSpace {
  const [usedBytes = 0, freeBytes = 0, usedInodes = 0, freeInodes = 0] = line
    .trim()
    .split(/\s+/)
    .map((text) => (text === '-' ? 0 : Number(text)))
  return { usedBytes, freeBytes, usedInodes, freeInodes }
}
