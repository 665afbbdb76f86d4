/** What the container's plan may ask of its environment. Tests give it a machine in memory. */
import { execSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import os from 'node:os'

import { readText, type ValuesOf } from '../common/runtime/text-file.ts'

const COMMAND_TIMEOUT_MS = 60_000

export interface Machine {
  /** Comes before each fixed path of the image. It is empty in a container. */
  readonly root: string
  readonly hostname: string
  /** The folders at which volumes are mounted. */
  readonly mounts: readonly string[]
  exists(file: string): boolean
  /** Throws if the file cannot be read. */
  read(file: string, valuesOf?: ValuesOf): string
  /** Returns what a shell command prints. Throws if it fails. */
  run(command: string): string
}

export function isOnVolume(folder: string, { mounts }: Machine): boolean {
  return mounts.some((mount) => `${folder}/`.startsWith(`${mount}/`))
}

/** Has the address that the health check asks. Each start of a container empties this folder, and it is always writable. */
export const readyFileOf = (root: string): string => `${root}/dev/shm/brokerkit-ready.json`

export function thisMachine(root: string): Machine {
  const table = `${root}/proc/self/mountinfo`
  const rows = existsSync(table) ? readFileSync(table, 'utf8').split('\n') : []
  return {
    root,
    hostname: os.hostname(),
    mounts: rows.flatMap((row) => row.split(' ')[4] ?? []).filter((folder) => folder !== '/'),
    exists: existsSync,
    read: readText,
    run: (command) =>
      execSync(command, { shell: '/bin/bash', encoding: 'utf8', timeout: COMMAND_TIMEOUT_MS }),
  }
}
