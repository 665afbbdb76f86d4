/** Prepares the container's folders before the broker starts, and compares what they store with the variables. */
import { accessSync, constants, existsSync, mkdirSync, writeFileSync } from 'node:fs'

import { ConfigError } from '../common/properties/config-error.ts'
import type { Config } from '../broker/config/config.ts'
import { rowOfSetting } from '../broker/config/listener-keys.ts'
import { formatProperties } from '../common/properties/properties-file.ts'
import type { Logger } from '../common/runtime/logger.ts'
import { firstUsers } from '../broker/security/first-users.ts'
import { formatDirectory, isUnused } from '../broker/storage/directories/formatting.ts'
import { readMetaProperties } from '../broker/storage/directories/meta-properties.ts'
import type { Machine } from './machine.ts'
import type { BrokerPlan, Plan } from './plan.ts'
import { COPY_HEADER, SETTINGS_COPY } from './variables.ts'
import { kafkaRefusal } from '../broker/storage/directories/kafka-directories.ts'
import { QUORUM_FOLDER } from '../broker/storage/directories/log-directory.ts'

/** A controller whose etcd member already lives beside Kafka's files goes on. Throws a ConfigError. */
export function refuseKafkaVolume({ broker, directories }: Plan): void {
  const metadataDirectory = directories.at(-1)!
  if (broker === undefined && existsSync(`${metadataDirectory}/${QUORUM_FOLDER}`)) return
  const refusal = kafkaRefusal(directories.slice(0, -1), metadataDirectory)
  if (refusal !== undefined) throw new ConfigError(`${refusal}. For this container, mount a new volume.`)
}

/** Makes the folder if it is missing. Throws a ConfigError. */
export function checkWritable(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true })
    accessSync(directory, constants.W_OK)
  } catch (error) {
    const user = process.getuid?.()
    throw new ConfigError(
      `The user ${user} cannot write to ${directory} (${(error as NodeJS.ErrnoException).code}). If it is a folder of the host, type there: chown -R ${user} FOLDER`,
    )
  }
}

/** Gives new directories the cluster's id and first users. Directories that have been in a cluster stay as they are. */
export async function formatIfUnused(
  { clusterId, passwords }: BrokerPlan,
  config: Config,
  logger: Logger,
): Promise<void> {
  if (config.logDirs.every(isUnused)) {
    const format = { clusterId, nodeId: config.brokerId, users: await firstUsers(passwords) }
    for (const directory of config.logDirs) await formatDirectory(directory, format)
    return
  }
  const stored = readMetaProperties(config.logDirs[0]!)?.clusterId
  if (clusterId !== undefined && stored !== undefined && stored !== clusterId)
    logger.warn(
      { stored, given: clusterId },
      'the data keep their cluster id, which differs from the variable',
    )
}

/** Leaves a file of the user alone. Does nothing on a read-only file system. */
export function writeSettingsCopy({ settings }: BrokerPlan, machine: Machine): void {
  const file = machine.root + SETTINGS_COPY
  const shown = [...settings].filter(([key]) => (rowOfSetting(key)?.type ?? 'password') !== 'password')
  try {
    if (!machine.exists(file) || machine.read(file).startsWith(COPY_HEADER))
      writeFileSync(file, `${COPY_HEADER}\n${formatProperties(shown)}`)
  } catch {
    // The broker does not need the copy.
  }
}
