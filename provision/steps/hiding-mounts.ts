/** Decides whether a mount of the operator hides the data of a service, now or at its next start. */
import { andStart, PROVISION } from '../../diagnosis/kinds/advice.ts'
import type { NamedNode } from '../../diagnosis/kinds/row.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { fix, say } from '../../diagnosis/steps.ts'
import { DISKS_PAGE } from '../commands/data-disks.ts'
import { FSTAB } from '../commands/device.ts'
import type { Content, OwnMount } from '../commands/hiding-mounts.ts'
import { BROKER_UNIT, LOG_FOLDER, QUORUM_UNIT } from '../commands/host-layout.ts'
import { quote } from '../commands/shell.ts'

const HOW_TO_MOVE = `${DISKS_PAGE}, "Move records off the system disk"`
const TO_MOVE = `To move to that volume: ${HOW_TO_MOVE}`

/** True only on proof. A broker that has begun again on a mounted volume has newer records than those below. */
export function hidesData(mount: OwnMount): boolean {
  return hasNoCopy(mount) || mount.isOlder === true || mount.fallsBehind === true
}

export function hidesMember(mounts: readonly OwnMount[] = []): boolean {
  return mounts.some((mount) => mount.unit === QUORUM_UNIT && mount.isMounted && hidesData(mount))
}

function hasNoCopy({ isMounted, onVolume, below }: OwnMount): boolean {
  return below.startsWith('some') && (onVolume === 'none' || (!isMounted && areOthers(onVolume, below)))
}

function areOthers(one: Content, other: Content): boolean {
  return one !== other && [one, other].every((content) => content.startsWith('some '))
}

export function hidingProblems(node: NamedNode, mounts: readonly OwnMount[] = []): Problem[] {
  return mounts.flatMap((mount): Problem[] => {
    const { unit, point, isMounted, ownUnit = FSTAB, onVolume, below } = mount
    const data = unit === BROKER_UNIT ? 'records' : 'quorum data'
    const common = { kind: 'mount-over-data', node, about: point } as const
    const onHost = (...lines: string[]): string =>
      `${node.ssh ?? `ssh ${node.address}`} -- ${quote(lines.map((line) => `sudo ${line}`).join(' && '))}`
    const switchOff = [switchingOff(mount), 'systemctl daemon-reload']
    const toFinish = `Or finish the copy: ${PROVISION} stop --node ${node.id}, copy again so that the volume equals ${point}, then ${PROVISION} start --node ${node.id} (${HOW_TO_MOVE})`
    if (!isMounted) {
      const text = `${ownUnit} on node ${node.id} would mount a volume over the ${data} in ${point}`
      if (hidesData(mount)) {
        const [lacks, otherwise] = hasNoCopy(mount)
          ? ['has no copy of them', TO_MOVE]
          : [mount.isOlder ? 'has an older copy of them' : 'lacks what the running service writes', toFinish]
        const advice = fix`switch that mount off: [[${onHost(...switchOff)}${andStart(node.id, node.host)}]]. ${otherwise}`
        return [{ ...common, text: `${text}, and the volume ${lacks}`, ...advice }]
      }
      if (onVolume !== 'unknown') return []
      const advice = say(`check that the volume has a copy of them. ${TO_MOVE}`)
      return [{ ...common, severity: 'notice', text: `${text}, and its contents are not known`, ...advice }]
    }
    const volume = `the volume on ${point} of node ${node.id}`
    const moveAside = onHost(
      `unshare --mount sh -c "umount --lazy ${point} && mkdir ${point}.old && mv ${point}/* ${point}.old"`,
    )
    if (hidesData(mount) || (point === LOG_FOLDER && onVolume === 'none' && below === 'unknown')) {
      const units = mounts.filter((one) => one.point === point).map((one) => one.unit)
      const otherwise =
        point === LOG_FOLDER && !mount.isOlder
          ? `Or, to let the broker begin again on that volume, move them to ${point}.old: ${moveAside}`
          : TO_MOVE
      const uncover = onHost(`systemctl stop ${units.join(' ')}`, `umount --lazy ${point}`, ...switchOff)
      // If the other members are hidden too, this one would wait for a majority in vain. A start of all names them at once.
      const start = `${PROVISION} start${units.includes(QUORUM_UNIT) ? '' : ` --node ${node.id}`}`
      return [
        {
          ...common,
          kind: 'data-hidden',
          text: mount.isOlder
            ? `${volume} has an older copy of the records, and hides the current ones below it`
            : `${volume} has no ${data}, and hides ${below === 'unknown' ? 'any that lie' : 'those'} below it`,
          ...fix`unmount it, and switch that mount off: [[${uncover} && ${start}]]. ${otherwise}`,
        },
      ]
    }
    if (point !== LOG_FOLDER || !areOthers(onVolume, below)) return []
    return [
      {
        ...common,
        severity: 'notice',
        text: `${volume} hides older records, and the broker has begun again on it`,
        why: 'partitions without another replica lack those records, and they take space on the system disk.',
        ...fix`this moves them to ${point}.old: [[${moveAside}]]`,
      },
    ]
  })
}

/** The line in fstab becomes a comment. */
function switchingOff({ point, ownUnit }: OwnMount): string {
  return ownUnit === undefined
    ? `sed -i -E "s,^\\s*[^# ]\\S*\\s+${point}/?\\s,#&," ${FSTAB}`
    : `mv ${ownUnit} ${ownUnit}.off`
}
