/**
 * Chooses the folder for the master keys of topics. A key must lie on a mount: the container's own files go with the
 * container, and the records on its volume stay.
 */
import { isOnVolume, type Machine } from './machine.ts'
import type { Settings } from './variables.ts'

const SETTING = 'encryption.keys.dir'
const AMONG_SECRETS = '/etc/kafka/secrets/master-keys'
/** The broker's own default. It counts if it exists, because containers of earlier releases have their keys there. */
const IN_WORKING_FOLDER = '/opt/kafka/master-keys'

/** Returns why the broker must refuse keys in files. Undefined if it may use them. */
export function completeMasterKeys(settings: Settings, machine: Machine): string | undefined {
  const exists = (folder: string): boolean => machine.exists(machine.root + folder)
  const named = settings.get(SETTING)
  const folder = named ?? (exists(IN_WORKING_FOLDER) ? IN_WORKING_FOLDER : AMONG_SECRETS)
  const absolute = folder.startsWith('/') ? folder : `/opt/kafka/${folder}`
  const isMounted =
    isOnVolume(absolute, machine) || machine.mounts.some((one) => one.startsWith(`${absolute}/`))
  if (!isMounted && !exists(absolute)) {
    return (
      `nothing is mounted at ${folder}, and a master key in the container's own files would be lost with the container. ` +
      'Mount a folder with the key there, readable by user 1001. See "Topic keys" in docs/containers.md'
    )
  }
  // The keys may be part of an image. Or they are the only copy, and a refusal would make somebody remove the container.
  if (!isMounted) {
    settings.warnings.push(
      `The master keys in ${folder} are not on a volume. Unless your image has them, they are lost with this container, and so are the encrypted records. ` +
        `Save them now with docker cp CONTAINER:${absolute} . and mount that copy.`,
    )
  }
  settings.setDefault(SETTING, machine.root + folder)
  return undefined
}
