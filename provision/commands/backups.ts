/** Commands for backups of the metadata on a host, and for replacing the quorum's data. */
import { BACKUP_FOLDER, BROKER_UNIT, CONFIG_FILES, HOME, QUORUM_UNIT, USER } from './host-layout.ts'
import { putFolder, REFUSE_LINK, type Access } from './files.ts'
import { releaseProgram } from './on-host.ts'
import { asRoot, asUser, script, type Command } from './shell.ts'

const BACKUP_SUFFIX = '.metadata'
export const BACKUP_ACCESS: Access = { owner: `${USER}:${USER}`, mode: '0700' }
/**
 * Backups of metadata that a restore replaced. A restore must not choose from them: if it were killed and run again, it
 * would restore what it had replaced.
 */
export const REPLACED_FOLDER = `${BACKUP_FOLDER}/replaced`
/** On each node: three days of hourly backups. */
export const KEPT_BACKUPS = 72

type Program = 'take-backup' | 'read-node' | 'load-metadata'

/** Runs a metadata program of the release. The program reads the broker's own settings. */
function program(name: Program, ...values: readonly string[]): Command {
  return releaseProgram(HOME, USER, name, CONFIG_FILES[BROKER_UNIT], ...values)
}

export function takeBackup(folder = BACKUP_FOLDER): Command {
  return program('take-backup', folder, String(KEPT_BACKUPS), CONFIG_FILES[QUORUM_UNIT])
}

export interface FoundBackups {
  /** When the newest backup was written, by the host's clock. Undefined if there is none. */
  readonly newestMs: number | undefined
  /** Whether the user of the brokers can write to the folder. */
  readonly isWritable: boolean
  /** The last line that the service has printed, unless that is the report of a success. */
  readonly lastLine: string
}

/** A file from the future does not count, because it would hide missing backups. */
export function askBackups(service: string, folder = BACKUP_FOLDER, user = USER): Command {
  return asRoot(
    script(
      `newest=$(find "$2" -maxdepth 1 -type f -name '*${BACKUP_SUFFIX}' ! -newermt '1 minute' -printf '%T@\\n' 2>/dev/null | sort -n | tail -n 1)
echo "\${newest:--}"
if runuser --user "$3" -- test -w "$2" 2>/dev/null; then echo writable; else echo closed; fi
journalctl _SYSTEMD_UNIT="$1" --lines=1 --no-pager --output=cat --quiet 2>/dev/null || true`,
      service,
      folder,
      user,
    ),
  )
}

export function parseBackups(stdout: string): FoundBackups {
  const [newest = '', access, lastLine = ''] = stdout.split('\n')
  return {
    newestMs: /^\d/.test(newest) ? Math.floor(Number(newest) * 1_000) : undefined,
    isWritable: access === 'writable',
    lastLine: lastLine.startsWith('{') ? '' : lastLine,
  }
}

export function readNode(): Command {
  return program('read-node', BACKUP_FOLDER)
}

/** Reads the entries from stdin. */
export function loadMetadata(): Command {
  return program('load-metadata')
}

/** Runs as the user of the brokers, who could replace the folder by a link at any moment. */
export function makeReplacedFolder(): Command {
  return asUser(USER, putFolder(REPLACED_FOLDER, BACKUP_ACCESS))
}

/** Prints a file of the brokers' user, compressed and in base64. */
export function printCompressed(file: string): Command {
  return asUser(USER, script(`${REFUSE_LINK}; gzip -c "$1" | base64 -w 0`, file))
}

/**
 * Renames the data of a quorum member, so that it is kept, and prints the new path. Prints nothing if there is no data.
 */
export function setQuorumAside(folder: string, timestamp: string): Command {
  return asRoot(
    script(
      `[ -e "$1/member" ] || exit 0
aside="$1/set-aside.$2"; mv -nT "$1/member" "$aside"; sync "$1"; echo "$aside"`,
      folder,
      timestamp,
    ),
  )
}
