/** The log directory of a broker whose settings name none. */
import { chmodSync, existsSync, lstatSync, mkdirSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import type { Logger } from '../../common/runtime/logger.ts'
import { stateFolder } from '../../common/runtime/state-folder.ts'

/** Releases before 0.7 have stored their records there. */
const IN_TMP = '/tmp/kafka-logs'

export function defaultLogDirectory(env?: Parameters<typeof stateFolder>[1]): string {
  const directory = stateFolder('kafka-logs', env)
  // Every user may put a folder or a link into /tmp, and could then read and replace the records.
  const isOwn = (): boolean => [0, process.getuid?.()].includes(lstatSync(IN_TMP).uid)
  const hasRun = (one: string): boolean => existsSync(path.join(one, 'meta.properties'))
  return hasRun(IN_TMP) && isOwn() && !hasRun(directory) ? IN_TMP : directory
}

/** Creates the directory, and closes it to the other users of this machine. */
export function prepareDefaultDirectory(directory: string, logger: Logger): void {
  mkdirSync(directory, { recursive: true })
  if (lstatSync(directory).uid === process.getuid?.()) chmodSync(directory, 0o700)
  if (directory !== IN_TMP) return
  const safe = stateFolder('kafka-logs')
  logger.warn(
    {
      directory,
      advice: `stop the broker, and run: mkdir -p '${safe}' && cp -a ${IN_TMP}/. '${safe}'`,
    },
    'many systems empty /tmp when they start, and the records would be lost',
  )
}
