/**
 * Adds to the broker's unit what must hold whichever release runs: a broker does not start in plain text beside the records of a
 * secure cluster, and the journal says why a start failed.
 *
 * This is a drop-in, because each release writes a unit of its own. It lies outside /etc, where the operator's drop-ins are.
 */
import { BROKER_UNIT, CONFIG_FILES, OUTPUT_FILES, SECURE_MARK } from '../commands/host-layout.ts'
import { reloadUnits } from '../commands/units.ts'
import type { Look } from '../hosts/node.ts'
import { BROKERS } from '../plan/security.ts'
import type { Host } from '../ssh/host.ts'
import { lookAtFile, lookAtFolder } from './files.ts'

export const DROP_IN_FOLDER = `/usr/local/lib/systemd/system/${BROKER_UNIT}.d`
const FAILED_UNIT = 'broker-failed.service'
export const FAILED_UNIT_FILE = `/usr/local/lib/systemd/system/${FAILED_UNIT}`
const SCRIPT_FILE = `${DROP_IN_FOLDER}/brokerkit.sh`

/**
 * journalctl does not resolve the alias kafka.service, but it shows root's messages about a unit of that name. In the output, only
 * the reason of a failure is not JSON.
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

const DROP_IN = `# Written by brokerkit.
[Unit]
OnFailure=${FAILED_UNIT}

[Service]
ExecStartPre=-+/bin/sh ${SCRIPT_FILE} starts ${OUTPUT_FILES[BROKER_UNIT]}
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

/** It needs no restart, because it matters only when the broker starts or ends. */
export async function lookAtDropIn(host: Host): Look {
  const rooted = { owner: 'root:root', mode: '0644' }
  const [folder, script, failed, dropIn] = await Promise.all([
    lookAtFolder(host, DROP_IN_FOLDER, { ...rooted, mode: '0755' }),
    lookAtFile(host, { path: SCRIPT_FILE, text: DROP_IN_SCRIPT, ...rooted }),
    lookAtFile(host, { path: FAILED_UNIT_FILE, text: FAILED, ...rooted }),
    lookAtFile(host, { path: `${DROP_IN_FOLDER}/brokerkit.conf`, text: DROP_IN, ...rooted }),
  ])
  const reload = async (): Promise<void> => void (await host.run(reloadUnits()))
  return [
    ...folder,
    ...script,
    ...failed,
    ...dropIn.map((file) => ({ ...file, carryOut: () => file.carryOut().then(reload) })),
  ]
}
