/**
 * Moves Terraform's state from .brokerkit to S3 after `aws.state` was added to cluster.yaml. With its state in another place,
 * the stack would make every machine a second time. So nothing is synthesized before the state was moved.
 */
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import type { ClusterFile } from '../provision/cluster-file/cluster-file.ts'
import { stateFile } from '../provision/cluster-file/inventory.ts'
import { askRemoteState, remoteStateFolder } from '../provision/cluster-file/remote-state.ts'
import { SettingsError } from './settings.ts'

/** Throws SettingsError if the state is not where the cluster file says. */
export function assertStateInPlace(file: ClusterFile): void {
  const local = stateFile(file)
  if (file.aws?.state !== undefined && existsSync(local)) {
    throw new SettingsError(
      `aws.state expects the state of ${file.name} in S3, but it is in ${local}: a plan would create every machine a second time. Move it first: npm run move-state`,
    )
  }
  const remote = remoteStateFolder(file)
  if (file.aws?.state === undefined && !existsSync(local) && existsSync(remote)) {
    throw new SettingsError(
      `the state of ${file.name} was in S3, and cluster.yaml no longer has aws.state: a plan would create every machine a second time. Put aws.state back, or fetch it: terraform -chdir=${remote} state pull > ${local}`,
    )
  }
}

/**
 * Moves the state if necessary, and returns whether it did. The old file is kept under another name. If a move is killed, the
 * next one repeats it.
 */
export async function moveState(file: ClusterFile, environment?: NodeJS.ProcessEnv): Promise<boolean> {
  const local = stateFile(file)
  if (file.aws?.state === undefined || !existsSync(local)) return false
  await askRemoteState(file, ['state', 'push', local], environment)
  await rename(local, `${local}.moved`)
  return true
}
