/** How a release reads cluster.yaml files: each of their environments with all defaults. */
import { cpSync, globSync, readdirSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { readClusterFiles } from '../../../provision/cluster-file/cluster-file.ts'
import { ROOT } from '../offer/package.ts'

/** Copies the cluster files that a release records. */
export function copyExamplesTo(folder: string): void {
  for (const file of globSync(['tests/promises/cluster-files/*.yaml', 'examples/!(compose*).yaml'], {
    cwd: ROOT,
  }))
    cpSync(path.join(ROOT, file), path.join(folder, path.basename(file)))
}

/** The readings by file and environment. In paths, /demo stands for the folder, and /home/user for the home folder. */
export async function readingsOf(folder: string): Promise<Record<string, object>> {
  const readings: Record<string, object> = {}
  for (const name of readdirSync(folder).toSorted()) {
    for (const { ssh, kafkaUser, ...file } of await readClusterFiles(path.join(folder, name))) {
      // These values apply if neither the file nor ~/.ssh/config has others, on a host whose user kafka already has sudo.
      const reading = {
        ...file,
        ssh: { user: 'ubuntu', port: 22, ...ssh },
        kafkaUser: { sudo: true, ...kafkaUser },
      }
      const text = JSON.stringify(reading)
        .replaceAll(`"${folder}`, '"/demo')
        .replaceAll(`"${path.join(os.homedir(), '.ssh')}`, '"/home/user/.ssh')
      readings[[name, ...(file.environment === undefined ? [] : [file.environment])].join(' ')] = JSON.parse(
        text,
      ) as object
    }
  }
  return readings
}
