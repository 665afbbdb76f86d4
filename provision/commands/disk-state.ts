/** Reads the state of one data disk. It also answers for a disk that is dead or gone. */
import { parseValues } from './device.ts'
import { asRoot, script, type Command } from './shell.ts'
import { isCanaryFolder } from '../../common/canary.ts'

/** A dead disk may not answer at all. */
const PATIENCE_SECONDS = 10

export interface DiskState {
  /** Why the broker cannot use the folder. Undefined if it can. */
  readonly flaw: 'not mounted' | 'read-only' | 'not readable' | undefined
  /** The mount's options show that the kernel has stopped its writes after an error. */
  readonly hasError?: true
  /** The size of the device. Undefined if it does not exist. */
  readonly deviceBytes: number | undefined
  /** These four are 0 if the file system does not tell them. */
  readonly usedBytes: number
  readonly freeBytes: number
  readonly usedInodes: number
  readonly freeInodes: number
  /** The partitions of all brokers of the node, with unfinished copies. Logs that are deleted or set aside do not count. */
  readonly partitions: readonly string[]
  /** True if a broker has used the folder. */
  readonly hasServed: boolean
}

/** Prints "key value" lines. find follows no link that a broker may have put there. */
export function lookAtDisk(folder: string, device = ''): Command {
  return asRoot(
    script(
      `# look at a data disk
soon() { timeout --signal=KILL ${PATIENCE_SECONDS} "$@" 2> /dev/null; }
if [ -b "$2" ]; then echo "deviceBytes $(soon blockdev --getsize64 "$2")"; fi
options=$(findmnt -nro OPTIONS --mountpoint "$1" | tail -n 1)
echo "options $options"
if [ -z "$options" ]; then exit 0; fi
echo "space $(soon df -B1 --output=used,avail,iused,iavail "$1" | sed 1d)"
if [ -e "$1/meta.properties" ]; then echo "served yes"; fi
if folders=$(soon find "$1" -mindepth 1 -maxdepth 2 -ignore_readdir_race -type d -printf '%P '); then echo "readable yes"; fi
echo "folders $folders"`,
      folder,
      device,
    ),
  )
}

export function parseDisk(stdout: string): DiskState {
  const values = parseValues(stdout)
  const [usedBytes = 0, freeBytes = 0, usedInodes = 0, freeInodes = 0] = (values.get('space') ?? '')
    .split(/\s+/)
    .map((text) => Number(text) || 0)
  const partitions = (values.get('folders') ?? '')
    .split(' ')
    .flatMap((name) => /^(?:broker\.\d+\/)?([^/]+-\d+)(?:\.[0-9a-f]{32}-future)?$/.exec(name)?.[1] ?? [])
    .filter((name) => !isCanaryFolder(name))
  const options = values.get('options')?.split(',')
  return {
    flaw: flawOf(options, values.has('readable')),
    ...(options?.some((one) => one !== 'ro' && STOPPED_WRITING.includes(one)) && { hasError: true }),
    deviceBytes: values.has('deviceBytes') ? Number(values.get('deviceBytes')) : undefined,
    usedBytes,
    freeBytes,
    usedInodes,
    freeInodes,
    partitions,
    hasServed: values.has('served'),
  }
}

/** After an error, ext4 has one of these options, depending on the kernel and on the error. */
export const STOPPED_WRITING = ['ro', 'emergency_ro', 'shutdown']

function flawOf(options: readonly string[] | undefined, isReadable: boolean): DiskState['flaw'] {
  if (options === undefined) return 'not mounted'
  if (!isReadable) return 'not readable'
  return options.some((option) => STOPPED_WRITING.includes(option)) ? 'read-only' : undefined
}
