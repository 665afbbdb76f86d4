/** SeaweedFS, a store with S3's API. Debian has no package, so micromamba installs conda-forge's. */
import { existsSync, rmSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { type Availability, type Prerequisite, TOOLS_FOLDER } from './prerequisite.ts'

export interface Seaweedfs {
  /** The path of the program weed. */
  readonly path: string
}

const VERSION = '4.18'
const FOLDER = path.join(TOOLS_FOLDER, `seaweedfs-${VERSION}`)
const PROGRAM = path.join(FOLDER, 'bin/weed')
const MISSING = `SeaweedFS ${VERSION} (micromamba installs it from conda-forge)`

async function find(): Promise<Availability<Seaweedfs>> {
  return existsSync(PROGRAM)
    ? { available: true, value: { path: PROGRAM } }
    : { available: false, missing: MISSING }
}

export const seaweedfs: Prerequisite<Seaweedfs> = {
  name: 'seaweedfs',
  find,
  async ensure(report) {
    if (existsSync(PROGRAM)) return find()
    report(`installing SeaweedFS ${VERSION} by micromamba`)
    rmSync(FOLDER, { recursive: true, force: true })
    const result = await execa(
      'micromamba',
      ['create', '-y', '-p', FOLDER, '--override-channels', '-c', 'conda-forge', `seaweedfs=${VERSION}`],
      { reject: false, timeout: 300_000 },
    )
    return result.failed ? { available: false, missing: `${MISSING}: ${result.message}` } : find()
  },
}
