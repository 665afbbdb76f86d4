/** Where a standalone worker keeps its offsets if its file names no place. */
import { mkdir, stat } from 'node:fs/promises'
import path from 'node:path'

import { ConfigError } from '../../common/properties/config-error.ts'
import { stateFolder } from '../../common/runtime/state-folder.ts'

/** The file of Kafka's sample worker. */
const IN_TMP = '/tmp/connect.offsets'

/** Offsets say which records a cluster has, so each cluster gets its own file. */
export async function defaultOffsetsFile(clusterId: string, other = IN_TMP): Promise<string> {
  const file = path.join(stateFolder('connect'), `${encodeURIComponent(clusterId)}.offsets`)
  await mkdir(path.dirname(file), { recursive: true, mode: 0o700 })
  const [own, found] = await Promise.all([file, other].map((one) => stat(one).catch(() => undefined)))
  if (own === undefined && found !== undefined && found.size > 0 && found.uid === process.getuid?.())
    throw new ConfigError(
      `${other} has the offsets of an earlier worker, and this worker keeps its own in ${file}. Without them, sources start from their beginning.\n` +
        `To continue from them: mv ${other} '${file}'\nTo start without them: touch '${file}'`,
    )
  return file
}
