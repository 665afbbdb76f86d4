/**
 * The list of the servers that this user has started with kafka-server-start and zookeeper-server-start. Each server
 * writes one file about itself. A file names its process by id and start time, so it never fits a later process with the
 * same id.
 */
import { lstatSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { replaceFileSync } from '../../common/runtime/replace-file.ts'
import { identify, isRunning, type ProcessIdentity } from '../../common/runtime/process-identity.ts'
import { stateFolder } from '../../common/runtime/state-folder.ts'
import { ToolError } from '../failures.ts'
import type { Streams } from '../tool.ts'

export interface Server {
  readonly kind: 'kafka' | 'zookeeper'
  /** The absolute path of its settings. */
  readonly file: string
  readonly nodeId?: number
  readonly roles?: readonly string[]
  /** Only for a broker whose settings lack `quorum.connect` (metadata-file.ts). */
  readonly metadata?: { readonly address: string; readonly file: string } | undefined
}

export type RunningServer = Server & ProcessIdentity

export class ServerList {
  readonly folder: string

  /** Throws a ToolError if no folder is safe. */
  constructor(env: Streams['env']) {
    if (process.platform === 'win32')
      throw new ToolError('On Windows, servers run only in WSL or in a container.')
    // The users of services often have no home that they can write to.
    const folders = [stateFolder('servers', env), `/tmp/brokerkit-servers-${process.getuid?.()}`]
    const folder = folders.find(isOwnFolder)
    if (folder === undefined) {
      throw new ToolError(
        `The list of running servers needs a folder that only this user can write to, and neither ${folders.join(' nor ')} is one. Name another folder in XDG_STATE_HOME.`,
        'java.io.IOException',
      )
    }
    this.folder = folder
  }

  /** Lists this process until it exits. */
  addSelf(server: Server): void {
    const file = path.join(this.folder, `${process.pid}@${os.hostname()}.json`)
    replaceFileSync(file, JSON.stringify({ ...server, ...identify(process.pid) }))
    process.once('exit', () => rmSync(file, { force: true }))
  }

  /** Also removes the files of killed servers. Files of other machines that share the home stay. */
  running(): RunningServer[] {
    const names = readdirSync(this.folder).filter((name) => name.endsWith('.json'))
    return names.flatMap((name) => {
      const file = path.join(this.folder, name)
      const server = readServer(file)
      if (server !== undefined && isRunning(server)) return [server]
      if (name.endsWith(`@${os.hostname()}.json`)) rmSync(file, { force: true })
      return []
    })
  }
}

/** Makes the folder if it is missing. Another user who could write there could have any process of this user stopped. */
function isOwnFolder(folder: string): boolean {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const status = lstatSync(folder)
    return status.isDirectory() && status.uid === process.getuid?.() && (status.mode & 0o022) === 0
  } catch {
    return false
  }
}

function readServer(file: string): RunningServer | undefined {
  try {
    const server = JSON.parse(readFileSync(file, 'utf8')) as RunningServer
    return Number.isSafeInteger(server.pid) && server.pid > 0 && server.startTime ? server : undefined
  } catch {
    return undefined
  }
}
