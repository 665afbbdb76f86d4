/** Packages from npm that only a few suites need, so they are not in our package.json. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { made, TOOLS_FOLDER, type Prerequisite } from './prerequisite.ts'

const INSTALL_TIMEOUT_MS = 600_000

/** A folder whose `node_modules` has the package. */
export function npmPackage(name: string, version: string): Prerequisite<{ readonly path: string }> {
  const folder = path.join(TOOLS_FOLDER, `${path.basename(name)}-${version}`)
  return made(name, folder, async (report) => {
    report(`installing ${name} ${version} by npm`)
    const draft = `${folder}.${process.pid}`
    mkdirSync(draft, { recursive: true })
    writeFileSync(path.join(draft, 'package.json'), JSON.stringify({ dependencies: { [name]: version } }))
    const install = await execa('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund'], {
      cwd: draft,
      reject: false,
      timeout: INSTALL_TIMEOUT_MS,
    })
    if (install.failed) rmSync(draft, { recursive: true })
    else renameSync(draft, folder)
    return install.failed ? install.shortMessage : undefined
  })
}
