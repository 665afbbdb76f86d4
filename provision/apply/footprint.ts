/**
 * Lists all that brokerkit puts on a host, so that `destroy` can remove it. A step that puts something new on a host
 * adds it here. `tests/provision/apply.test.ts` compares a whole run with this list.
 *
 * Some things are not listed, because they are removed in other ways: the line of the data device in /etc/fstab
 * (commands/device.ts), its line in /etc/crypttab and its key (steps/encryption.ts), kernel values (commands/kernel.ts),
 * the users and the data of companions (destroy-hosts.ts),
 * the master keys that `destroy` leaves with the records (commands/topic-keys.ts), and
 * /run/brokerkit*, which a reboot removes.
 */
import { AUDIT_FOLDER } from '../commands/audit.ts'
import { STATE_FOLDER } from '../commands/kernel.ts'
import { UNIT_FOLDER } from '../commands/units.ts'
import { sudoersFile } from '../commands/users.ts'
import {
  BACKUP_FOLDER,
  BROKER_UNIT,
  HOME,
  LOG_FOLDER,
  QUORUM_FOLDER,
  QUORUM_UNIT,
  ROTATION_TIMER,
  USER,
  USER_HOME,
} from '../commands/host-layout.ts'
import { BACKUP_SERVICE, BACKUP_TIMER } from '../steps/backups.ts'
import { DEFRAGMENTATION_SERVICE, DEFRAGMENTATION_TIMER } from '../steps/defragmentation.ts'
import { DROP_IN_FOLDERS, FAILED_UNIT_FILE } from '../steps/drop-in.ts'
import { CHECK_SERVICE, CHECK_TIMER } from '../steps/host-check.ts'
import { KERNEL_FILES } from '../steps/kernel.ts'
import { AWS_LOGIN_FILES, AWS_LOGIN_FOLDER, AWS_LOGIN_TIMER } from '../steps/key-services.ts'
import { NEEDRESTART_FILE } from '../steps/needrestart.ts'
import { PROFILE_FILE, ROTATION_FILE, ROTATION_SERVICE } from '../steps/settings.ts'
import { COMPANIONS } from '../cluster-file/companions/list.ts'

/** Releases 0.3 to 0.6 installed it. It stays until `destroy`, because it keeps out the kit of 0.1, which would disable security. */
const GUARD_UNIT = 'kit-guard.service'

export const FOOTPRINT = {
  /** In the order in which they are stopped. */
  units: [
    ...COMPANIONS.map(({ unit }) => unit),
    AWS_LOGIN_TIMER,
    CHECK_TIMER,
    BACKUP_TIMER,
    DEFRAGMENTATION_TIMER,
    ROTATION_TIMER,
    BROKER_UNIT,
    QUORUM_UNIT,
    GUARD_UNIT,
  ],
  /** Single files in folders of the system. */
  files: [
    `${UNIT_FOLDER}/${BROKER_UNIT}`,
    `${UNIT_FOLDER}/${QUORUM_UNIT}`,
    `${UNIT_FOLDER}/${BACKUP_SERVICE}`,
    `${UNIT_FOLDER}/${BACKUP_TIMER}`,
    `${UNIT_FOLDER}/${DEFRAGMENTATION_SERVICE}`,
    `${UNIT_FOLDER}/${DEFRAGMENTATION_TIMER}`,
    `${UNIT_FOLDER}/${ROTATION_SERVICE}`,
    `${UNIT_FOLDER}/${ROTATION_TIMER}`,
    `${UNIT_FOLDER}/${CHECK_SERVICE}`,
    `${UNIT_FOLDER}/${CHECK_TIMER}`,
    ...AWS_LOGIN_FILES,
    ...COMPANIONS.map(({ unitFile }) => unitFile),
    `${UNIT_FOLDER}/${GUARD_UNIT}`,
    FAILED_UNIT_FILE,
    ROTATION_FILE,
    PROFILE_FILE,
    NEEDRESTART_FILE,
    ...KERNEL_FILES,
    sudoersFile(USER),
  ],
  /**
   * Removed with all their content: releases, settings, output and the old kernel values. Brokers of earlier releases
   * keep compiled code in /var/cache.
   */
  folders: [
    HOME,
    '/var/cache/brokerkit',
    STATE_FOLDER,
    AWS_LOGIN_FOLDER,
    ...DROP_IN_FOLDERS,
    ...COMPANIONS.flatMap(({ state, privateFolder, stateFolder, folder }) =>
      state === 'data' ? [folder] : [privateFolder, stateFolder, folder],
    ),
  ],
  /** The audit log. It is kept when everything else is removed. */
  audit: AUDIT_FOLDER,
  /** Records, the quorum's data and backups. They cannot be restored. */
  data: [LOG_FOLDER, QUORUM_FOLDER, BACKUP_FOLDER],
  user: { name: USER, home: USER_HOME },
} as const
