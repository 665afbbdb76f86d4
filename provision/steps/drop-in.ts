/**
 * Writes systemd drop-ins for the broker and the quorum. They apply to every release and every start. The broker refuses plain text beside
 * a secure cluster's records. Both services refuse a volume that hides newer records. The journal says why a start failed.
 *
 * This is a drop-in, because each release writes a unit of its own. It lies outside /etc, where the operator's drop-ins are.
 */
import { GENERATION } from '../../broker/storage/directories/generation-file.ts'
import {
  BROKER_UNIT,
  CONFIG_FILES,
  LOG_FOLDER,
  OUTPUT_FILES,
  QUORUM_FOLDER,
  QUORUM_UNIT,
  SECURE_MARK,
} from '../commands/host-layout.ts'
import { reloadUnits, UNIT_FOLDER } from '../commands/units.ts'
import type { Look } from '../hosts/node.ts'
import { BROKERS } from '../plan/security.ts'
import type { Host } from '../ssh/host.ts'
import { lookAtFile, lookAtFolder } from './files.ts'

const BROKER_FOLDER = `/usr/local/lib/systemd/system/${BROKER_UNIT}.d`
const MEMBER_FOLDER = `/usr/local/lib/systemd/system/${QUORUM_UNIT}.d`
export const DROP_IN_FOLDERS = [MEMBER_FOLDER, BROKER_FOLDER]
const FAILED_UNIT = 'broker-failed.service'
export const FAILED_UNIT_FILE = `/usr/local/lib/systemd/system/${FAILED_UNIT}`
const SCRIPT_FILE = `${BROKER_FOLDER}/brokerkit.sh`

/**
 * journalctl does not resolve the alias kafka.service, but it shows root's messages about a unit of that name. In the output, only
 * the reason of a failure is not JSON.
 *
 * `refuse-hiding-mount` gets the name and the folder of a service, the log directory, and the broker's unit. It refuses only what
 * steps/hiding-mounts.ts reports too, so `doctor` has the way out. If it cannot look below the mount, the service starts. It looks
 * at systemd's own mounts, because ReadWritePaths makes the service's folder a mount point, also for a command with "+".
 */
export const DROP_IN_SCRIPT = `# Written by brokerkit.
journal() {
  printf '%s\\n' "MESSAGE=$2" "PRIORITY=$1" SYSLOG_IDENTIFIER=brokerkit \\
    OBJECT_SYSTEMD_UNIT=${BROKER_UNIT} OBJECT_SYSTEMD_UNIT=kafka.service | logger --journald
}
case $1 in
refuse-plain-text)
  if [ -e "$3" ] && ! grep -qx 'inter.broker.listener.name=${BROKERS}' "$2"; then
    echo "broker cannot start: its settings have no TLS and no logins, but $3 marks the records of a secure cluster." \\
      "An older brokerkit may have rewritten the settings. Run this in a current checkout: npm run provision -- apply" >&2
    exit 1
  fi ;;
refuse-hiding-mount)
  service=$2; point=$3; logs=$4
  outside() { nsenter --target "$PPID" --mount "$@" 2> /dev/null; }
  while [ -n "$point" ] && ! outside findmnt --mountpoint "$point" > /dev/null; do point=\${point%/*}; done
  if [ -z "$point" ] || grep -qsxF "AssertPathIsMountPoint=$point" "$5"; then exit 0; fi
  below() { outside unshare --mount --propagation private sh -c 'umount -lni "$0" && "$@"' "$point" "$@"; }
  generation() {
    "$@" dd if="$logs/${GENERATION}" iflag=nofollow,nonblock count=1 2> /dev/null |
      sed -nE '1s/^[{]"id":"([0-9a-z]+)","generation":([0-9]+)[}]$/\\1 \\2/p'
  }
  set -- $(generation) $(generation below)
  if [ $# = 4 ] && [ "$1" = "$3" ] && [ "$2" -lt "$4" ]; then has='an older copy of the records'
  elif ! ls -A "$logs" 2> /dev/null | grep -qvxF lost+found && below test -e "$logs/meta.properties"; then has='no records'
  else exit 0; fi
  echo "$service cannot start: the volume on $point has $has, and hides the current ones below it." \\
    "Nothing is deleted. For the fix: npm run provision -- doctor" >&2
  exit 1 ;;
starts)
  journal 6 "The broker starts. Its output is in $2" ;;
ended)
  result=\${SERVICE_RESULT:-$(systemctl show --property=Result --value ${BROKER_UNIT})}
  case $result in
  success) exit 0 ;;
  exit-code | start-limit-hit) why=$(tail -n 30 "$2" | grep -aE '^[^{ ][^:]*: ' | tail -n 1 | cut -c -1500) ;;
  esac
  journal 3 "\${why:-The broker ended with the result $result}"
  journal 3 "The broker's output is in $2. To find the cause and the fix: npm run provision -- doctor" ;;
esac
`

function refuseHidingMount(service: string, folder: string): string {
  return `ExecStartPre=+/bin/sh ${SCRIPT_FILE} refuse-hiding-mount ${service} ${folder} ${LOG_FOLDER} ${UNIT_FOLDER}/${BROKER_UNIT}`
}

/** Only the records show the age of a copy. Members that went back together would overrule the current ones later. */
const OF_MEMBER = `# Written by brokerkit.
[Service]
${refuseHidingMount('quorum', QUORUM_FOLDER)}
`

const OF_BROKER = `# Written by brokerkit.
[Unit]
OnFailure=${FAILED_UNIT}

[Service]
ExecStartPre=-+/bin/sh ${SCRIPT_FILE} starts ${OUTPUT_FILES[BROKER_UNIT]}
${refuseHidingMount('broker', LOG_FOLDER)}
ExecStartPre=/bin/sh ${SCRIPT_FILE} refuse-plain-text ${CONFIG_FILES[BROKER_UNIT]} ${SECURE_MARK}
ExecStopPost=-+/bin/sh ${SCRIPT_FILE} ended ${OUTPUT_FILES[BROKER_UNIT]}
`

/** `systemctl status` shows only the lines since the last start. If the start limit has refused that one, the reason is not among them. */
const FAILED = `# Written by brokerkit.
[Unit]
Description=Says in the journal why the broker has failed
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=/bin/sh ${SCRIPT_FILE} ended ${OUTPUT_FILES[BROKER_UNIT]}
`

/** It needs no restart, because it matters only when a service starts or ends. */
export async function lookAtDropIn(host: Host): Look {
  const rooted = { owner: 'root:root', mode: '0644' }
  const [folders, script, failed, dropIns] = await Promise.all([
    Promise.all(DROP_IN_FOLDERS.map((folder) => lookAtFolder(host, folder, { ...rooted, mode: '0755' }))),
    lookAtFile(host, { path: SCRIPT_FILE, text: DROP_IN_SCRIPT, ...rooted }),
    lookAtFile(host, { path: FAILED_UNIT_FILE, text: FAILED, ...rooted }),
    Promise.all([
      lookAtFile(host, { path: `${BROKER_FOLDER}/brokerkit.conf`, text: OF_BROKER, ...rooted }),
      lookAtFile(host, { path: `${MEMBER_FOLDER}/brokerkit.conf`, text: OF_MEMBER, ...rooted }),
    ]),
  ])
  const reload = async (): Promise<void> => void (await host.run(reloadUnits()))
  return [
    ...folders.flat(),
    ...script,
    ...failed,
    ...dropIns.flat().map((file) => ({ ...file, carryOut: () => file.carryOut().then(reload) })),
  ]
}
