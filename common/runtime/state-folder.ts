import os from 'node:os'
import path from 'node:path'
import process from 'node:process'

/** Where a program keeps its state if no setting names a folder. Unlike /tmp, it survives a reboot. */
export function stateFolder(
  name: string,
  env: Readonly<Record<string, string | undefined>> = process.env,
): string {
  return path.join(
    env['XDG_STATE_HOME'] || path.join(env['HOME'] || os.homedir(), '.local/state'),
    'brokerkit',
    name,
  )
}
