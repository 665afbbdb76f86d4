/** Reads and keeps the keys of topics on a host: the files of master keys, and the wrapped data keys beside the logs. */
import path from 'node:path'

import { isKeyFile } from '../../broker/config/keys/broker-encryption.ts'
import { MASTER_KEYS_FOLDER } from '../../broker/encryption/key-file.ts'
import { DATA_KEYS_FILE } from '../../broker/storage/log/sealing.ts'
import { CONFIG_FOLDER } from './host-layout.ts'
import { asRoot, script, type Command } from './shell.ts'

/** Brokers look there without a setting. */
export const KEYS_FOLDER = `${CONFIG_FOLDER}/${MASTER_KEYS_FOLDER}`
/** Where `destroy` leaves the master keys while records stay. It is not on the data volume, which must not open itself. */
export const LEFT_KEYS_FOLDER = '/var/lib/brokerkit-master-keys'

/** Prints a line for each master key in the folder: its content in base64, and its path. The output is secret. */
export function readMasterKeys(folder: string): Command {
  return asRoot(
    script(
      `for file in "$1"/*.key; do
  if [ -f "$file" ]; then echo "$(head -c 256K "$file" | base64 -w 0) $file"; fi
done`,
      folder,
    ),
  )
}

/** Returns the content of each file by the name of its key. */
export function parseMasterKeys(stdout: string): Map<string, Buffer> {
  const files = [...stdout.matchAll(/^(\S*) .*\/([^/]+)\.key$/gm)].filter(([, , name]) => isKeyFile(name!))
  return new Map(files.map(([, content, name]) => [name!, Buffer.from(content!, 'base64')]))
}

/** Copies the master keys into a folder that only root can read. A key that is there already keeps its versions. */
export function leaveMasterKeys(from: string, to: string): Command {
  return asRoot(
    script(
      `umask 077; mkdir -p "$2"
for file in "$1"/*.key; do
  [ -f "$file" ] || continue
  left="$2/\${file##*/}"
  cat "$file" > "$left.new"
  if [ -f "$left" ] && ! cmp -s "$file" "$left"; then { echo; cat "$left"; } >> "$left.new"; fi
  sync "$left.new"; mv -fT "$left.new" "$left"
done
sync "$2" "$(dirname "$2")"`,
      from,
      to,
    ),
  )
}

/**
 * Prints each different line of the `data-keys` files in these log directories, after the path of one file that has it.
 * Also reads the folders of extra brokers. Leaves out logs that were set aside or deleted.
 */
export function readDataKeys(directories: readonly string[]): Command {
  return asRoot(
    script(
      `name=$1; shift
for folder in "$@"; do
  for file in "$folder"/*[0-9]/"$name" "$folder"/broker.*/*[0-9]/"$name"; do
    if [ -f "$file" ] && [ ! -L "$file" ]; then printf '%s\\0' "$file"; fi
  done
done | xargs -0 -r awk '!seen[$0]++ { print FILENAME "\\t" $0 }'`,
      DATA_KEYS_FILE,
      ...directories,
    ),
  )
}

export interface DataKeyLine {
  /** The folder of the log. */
  readonly folder: string
  /** A wrapped key (broker/encryption/wrapped-key.ts). It may be damaged. */
  readonly text: string
}

export function parseDataKeys(stdout: string): DataKeyLine[] {
  const lines = [...stdout.matchAll(/^([^\t\n]+)\t(.+)$/gm)]
  return lines.map(([, file, text]) => ({ folder: path.posix.dirname(file!), text: text! }))
}
