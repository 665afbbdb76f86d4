/**
 * Encrypts the data device with LUKS2, opens it at every boot, and erases it (docs/security/encryption-at-rest.md).
 *
 * A volume has two keys. The recovery key comes from the control machine, always by stdin, and the host does not store it.
 * The host makes its own key, which never leaves it.
 *
 * The label in the LUKS header says whether a volume may hold records. While a volume is made or erased, its label says that it
 * is empty. So the next run can start again after a power cut, and needs no key to know that this is safe.
 */
import { LABEL, MAKE_FILE_SYSTEM, REFUSE_UNLESS_BLANK, REPLACE_TABLE, parseValues } from './device.ts'
import type { Access } from './files.ts'
import { LOG_FOLDER } from './host-layout.ts'
import { asRoot, script, type Command } from './shell.ts'

/** The name of the first disk's open volume. It has no hyphen, which systemd would escape in the names of units. */
export const MAPPING = 'brokerkit_logs'
export const MAPPED_DEVICE = `/dev/mapper/${MAPPING}`
export const CRYPTTAB = '/etc/crypttab'
/** Opens all volumes of the host. */
export const KEY_FILE = `/etc/cryptsetup-keys.d/${MAPPING}.key`
export const KEY_ACCESS = { owner: 'root:root', mode: '0400' } as const
/** Eight groups of eight hexadecimal digits, with hyphens between them. */
const RECOVERY_KEY_CHARS = 71
const HOST_KEY_BYTES = 64
/** The recovery key has slot 0. Operators may use the other slots. */
const HOST_SLOT = 1
const EMPTY_LABEL = 'brokerkit-empty'
/** The name of the open volume while it gets its file system. Nothing mounts this name. */
const NEW_MAPPING = 'brokerkit_new'
/** The keys are random, so nobody can guess them. The default, Argon2, would only cost a boot seconds and 1 GiB. */
const QUICK_HASH = '--pbkdf pbkdf2 --pbkdf-force-iterations 1000'
/** A boot neither waits for the volume nor asks for a passphrase. */
const BOOT_OPTIONS = 'luks,discard,nofail,headless=true,x-systemd.device-timeout=60s'

export type Requirement = 'cryptsetup' | 'systemd-cryptsetup' | 'dm-crypt'

export interface FoundEncryption {
  /** What the host needs for LUKS and does not have. */
  readonly lacks: readonly Requirement[]
  /** The LUKS volume on the device. Undefined if there is none, or if brokerkit did not make it. */
  readonly volume: { readonly uuid: string; readonly isEmpty: boolean } | undefined
  /** Undefined if the host has no key file. */
  readonly key: (Access & { readonly fits: boolean }) | undefined
  /** The real device behind the mapping, if that is this device's volume. */
  readonly opened: string | undefined
  /** The line of the mapping in crypttab. */
  readonly atBoot: string | undefined
  /** The folder of another data disk for which crypttab opens this volume. */
  readonly elsewhere?: string
}

/** The name of the open volume of a log folder. */
export function mappingOf(folder: string): string {
  return MAPPING + folder.slice(LOG_FOLDER.length)
}

export function mappedDeviceOf(folder: string): string {
  return `/dev/mapper/${mappingOf(folder)}`
}

/** Extends the open volume of a folder to the end of its device. */
export function growVolume(folder: string): Command {
  return asRoot(script('cryptsetup resize --key-file "$1" "$2"', KEY_FILE, mappingOf(folder)))
}

/** A shell condition: the mapping $mapping exists, and lies on the device $1. */
const IS_OPEN = `mapped=$(readlink -e "/dev/mapper/$mapping") && [ -e "/sys/class/block/\${mapped##*/}/slaves/$(basename "$(readlink -e "$1")")" ]`
/** Defines `probe TAG`, which prints what blkid reads from the LUKS header of the device $1. */
const PROBE = `device=$1; probe() { blkid -p -n crypto_LUKS -s "$1" -o value "$device" || [ $? = 2 ]; }`
/** The command of a killed run may still be at work on the host. */
const ONE_AT_A_TIME = 'exec 9> /run/brokerkit-volume.lock; flock --wait 120 9'
/**
 * Defines `with_key`, which runs cryptsetup with the recovery key. A lost connection may cut stdin short. printf is part of the
 * shell, so no process has the key as an argument.
 */
const READ_RECOVERY_KEY = `key=$(cat)
if [ \${#key} != ${RECOVERY_KEY_CHARS} ]; then echo "the recovery key did not arrive whole: it must have ${RECOVERY_KEY_CHARS} characters" >&2; exit 1; fi
with_key() { printf %s "$key" | cryptsetup --batch-mode --key-file - "$@"; }`
const CLOSE_NEW = `if [ -e /dev/mapper/${NEW_MAPPING} ]; then cryptsetup close ${NEW_MAPPING}; fi`
/** Closes $mapping. The unit does not close a volume that somebody has opened by hand. */
const CLOSE = `unit=systemd-cryptsetup@$mapping.service
if systemctl is-active --quiet "$unit"; then systemctl stop "$unit"; fi
if [ -e "/dev/mapper/$mapping" ]; then cryptsetup close "$mapping"; fi`
const REFUSE_OTHER_VOLUME = `if [ "$(probe UUID)" != "$2" ]; then echo "$1 is not the volume $2" >&2; exit 1; fi`

/** Prints "key value" lines. It changes nothing, and also works without the device or without cryptsetup. */
export function lookAtEncryption(
  device = '',
  keyFile = KEY_FILE,
  table = CRYPTTAB,
  mapping = MAPPING,
): Command {
  return asRoot(
    script(
      `# look at the volume's encryption
${PROBE}; mapping=$4
lacks=
command -v cryptsetup > /dev/null || lacks=cryptsetup
[ -x /lib/systemd/system-generators/systemd-cryptsetup-generator ] || lacks="$lacks systemd-cryptsetup"
[ -c /dev/mapper/control ] && { [ -d /sys/module/dm_crypt ] || modprobe --dry-run --quiet dm-crypt; } || lacks="$lacks dm-crypt"
echo "lacks $lacks"
if [ -f "$2" ]; then stat -c 'key %U:%G 0%a' "$2"; fi
if [ -f "$3" ]; then awk -v own="$mapping" '$1 == own { print "atBoot", $1, $2, $3, $4 }' "$3"; fi
[ -b "$1" ] || exit 0
label=$(probe LABEL); uuid=$(probe UUID)
case $label in ${LABEL} | ${EMPTY_LABEL}) echo "label $label"; echo "uuid $uuid" ;; *) exit 0 ;; esac
if [ -f "$3" ]; then
  awk -v source="UUID=$uuid" -v own="$mapping" '$2 == source && $1 != own && $1 ~ /^${MAPPING}[0-9]*$/ { print "elsewhere", $1 }' "$3"
fi
if cryptsetup open --test-passphrase --key-slot ${HOST_SLOT} --key-file "$2" "$1" 2> /dev/null; then echo "keyFits yes"; fi
if ${IS_OPEN}; then echo "opened $mapped"; fi`,
      device,
      keyFile,
      table,
      mapping,
    ),
  )
}

export function parseEncryption(stdout: string): FoundEncryption {
  const values = parseValues(stdout)
  const uuid = values.get('uuid')
  const [owner, mode] = values.get('key')?.split(' ') ?? []
  return {
    lacks: (values.get('lacks')?.split(' ') ?? []) as Requirement[],
    volume: uuid === undefined ? undefined : { uuid, isEmpty: values.get('label') === EMPTY_LABEL },
    key: owner === undefined || mode === undefined ? undefined : { owner, mode, fits: values.has('keyFits') },
    opened: values.get('opened'),
    atBoot: values.get('atBoot'),
    ...(values.has('elsewhere') && { elsewhere: values.get('elsewhere')!.replace(MAPPING, LOG_FOLDER) }),
  }
}

/** Whether crypttab names the volume that is on the device. */
export function isHostsVolume({ volume, atBoot }: FoundEncryption): boolean {
  return volume !== undefined && atBoot?.split(' ')[1] === `UUID=${volume.uuid}`
}

/**
 * Says why the volume that crypttab names is not open: it is not attached, the host's key does not fit, or nothing has opened
 * it. Undefined if it is open, or if crypttab names none.
 */
export function whyLocked(found: FoundEncryption): 'missing' | 'key' | 'closed' | undefined {
  if (found.atBoot === undefined || found.opened !== undefined) return undefined
  if (!isHostsVolume(found)) return 'missing'
  return found.key?.fits === true ? 'closed' : 'key'
}

/** Makes an empty volume that the recovery key in stdin opens. Refuses all but a blank device and an empty volume. */
export function makeVolume(device: string, uuid: string): Command {
  return asRoot(
    script(
      `# encrypt the volume
${READ_RECOVERY_KEY}
${ONE_AT_A_TIME}; ${PROBE}
if [ "$(probe LABEL)" != ${EMPTY_LABEL} ]; then ${REFUSE_UNLESS_BLANK}; fi
${CLOSE_NEW}
with_key luksFormat --type luks2 --cipher aes-xts-plain64 --key-size 512 ${QUICK_HASH} --label ${EMPTY_LABEL} --uuid "$2" "$1"`,
      device,
      uuid,
    ),
  )
}

/** Gives an empty volume its file system. From then on it is never formatted. stdin is the recovery key. */
export function finishVolume(device: string, uuid: string): Command {
  return asRoot(
    script(
      `# make a file system in the encrypted volume
${READ_RECOVERY_KEY}
${ONE_AT_A_TIME}; ${PROBE}; ${REFUSE_OTHER_VOLUME}
if [ "$(probe LABEL)" != ${EMPTY_LABEL} ]; then echo "$1 is not empty" >&2; exit 1; fi
with_key open "$1" ${NEW_MAPPING}
${MAKE_FILE_SYSTEM} /dev/mapper/${NEW_MAPPING} < /dev/null
udevadm settle; ${CLOSE_NEW}
cryptsetup config --label ${LABEL} "$1"`,
      device,
      uuid,
    ),
  )
}

/** Prints "fits" if the key in stdin opens the volume. Exit code 2 of cryptsetup means a wrong key. */
export function tryRecoveryKey(device: string): Command {
  return asRoot(
    script(
      'if cryptsetup open --test-passphrase --key-file - "$1"; then echo fits; else [ $? = 2 ]; fi',
      device,
    ),
  )
}

/**
 * Lets the host's key open the volume, in place of a former host's key. stdin is the recovery key. A whole key file is never
 * replaced, because it may be the key of a volume that is detached.
 */
export function addHostKey(device: string, keyFile = KEY_FILE): Command {
  return asRoot(
    script(
      `# add the host's key to the volume
${READ_RECOVERY_KEY}
${ONE_AT_A_TIME}
umask 077; folder=$(dirname "$2"); mkdir -p "$folder"
if [ ! -f "$2" ] || [ "$(stat -c %s "$2")" != ${HOST_KEY_BYTES} ]; then
  head -c ${HOST_KEY_BYTES} /dev/random > "$2.new"; chmod ${KEY_ACCESS.mode} "$2.new"
  sync "$2.new"; mv -fT "$2.new" "$2"; sync "$folder" "$folder/.."
fi
if cryptsetup luksDump "$1" | grep -q '^ *${HOST_SLOT}: luks2'; then with_key luksKillSlot "$1" ${HOST_SLOT}; fi
with_key luksAddKey ${QUICK_HASH} --key-slot ${HOST_SLOT} "$1" "$2"`,
      device,
      keyFile,
    ),
  )
}

export function crypttabLine(uuid: string, mapping = MAPPING): string {
  return `${mapping} UUID=${uuid} ${KEY_FILE} ${BOOT_OPTIONS}`
}

/** Makes crypttab name this volume, or none. The lines of other volumes stay. */
export function openAtBoot(uuid: string | undefined, table = CRYPTTAB, mapping = MAPPING): Command {
  return asRoot(
    script(
      `new=$(mktemp "$2.XXXXXX")
if [ -f "$2" ]; then awk -v own="$3" '$1 != own' "$2" > "$new"; fi
if [ -n "$1" ]; then echo "$1" >> "$new"; fi
${REPLACE_TABLE}`,
      uuid === undefined ? '' : crypttabLine(uuid, mapping),
      table,
      mapping,
    ),
  )
}

/**
 * Opens the volume with the unit that a boot uses, so that a fault shows now. The mapping of a former volume is closed first.
 * The unit finds the volume by its UUID, and a snapshot has the same one.
 */
export function openVolume(device: string, mapping = MAPPING): Command {
  return asRoot(
    script(
      `# open the encrypted volume
mapping=$2
${CLOSE}
udevadm trigger --settle "$1"; systemctl daemon-reload; systemctl start "$unit"
if ${IS_OPEN}; then exit 0; fi
${CLOSE}
echo "another device has the UUID of $1. Find it with lsblk --fs, detach it, and run this again" >&2; exit 1`,
      device,
      mapping,
    ),
  )
}

/** Unmount the volume first. */
export function closeVolume(mapping = MAPPING): Command {
  return asRoot(script(`mapping=$1\n${CLOSE}`, mapping))
}

/** Destroys the keys in a closed volume, so that nobody can read it again. The device is blank afterwards. */
export function eraseVolume(device: string, uuid: string): Command {
  return asRoot(
    script(
      `# erase the encrypted volume
${ONE_AT_A_TIME}; ${PROBE}; ${REFUSE_OTHER_VOLUME}
${CLOSE_NEW}
cryptsetup config --label ${EMPTY_LABEL} "$1"; cryptsetup --batch-mode erase "$1"; wipefs --all --quiet "$1"`,
      device,
      uuid,
    ),
  )
}
