/** System packages for the tests. apt installs them where the tests run as root. */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { TOOLS_FOLDER } from './prerequisite.ts'

const LISTS = '/var/lib/apt/lists'
/** Debian's packages ask this script whether they may start their services. */
const POLICY = '/usr/sbin/policy-rc.d'
const UPDATE_TIMEOUT_MS = 180_000
const INSTALL_TIMEOUT_MS = 600_000

/** Why apt cannot be used here; undefined when it can. */
function aptUnusable(): string | undefined {
  if (!existsSync('/usr/bin/apt-get')) return 'this system has no apt-get'
  if (process.getuid?.() !== 0) return 'installing it needs root'
  return undefined
}

/**
 * Applies settings to every apt-get of this run, also to those of other prerequisites. They wait for dpkg's
 * lock instead of failing on it, and never ask questions. On a fresh machine, this also fetches the package
 * lists.
 */
export async function prepareApt(report: (line: string) => void): Promise<void> {
  if (aptUnusable() !== undefined) return
  mkdirSync(TOOLS_FOLDER, { recursive: true })
  const config = path.join(TOOLS_FOLDER, 'apt.conf')
  writeFileSync(config, 'DPkg::Lock::Timeout "600";\nAPT::Get::Assume-Yes "true";\nAcquire::Retries "3";\n')
  process.env['APT_CONFIG'] = config
  process.env['DEBIAN_FRONTEND'] = 'noninteractive'
  const lists = existsSync(LISTS) ? readdirSync(LISTS) : []
  if (lists.some((name) => /Packages(\.\w+)?$/.test(name))) return
  report('apt-get update')
  await execa('apt-get', ['update'], { reject: false, timeout: UPDATE_TIMEOUT_MS })
}

/** Installs the packages; returns why it failed, or undefined. */
export async function aptInstall(
  packages: readonly string[],
  report: (line: string) => void,
): Promise<string | undefined> {
  const unusable = aptUnusable()
  if (unusable !== undefined) return unusable
  report(`installing ${packages.join(', ')}`)
  const install = await execa(
    'apt-get',
    ['-o', 'DPkg::Lock::Timeout=600', 'install', '--yes', '--no-install-recommends', ...packages],
    { env: { DEBIAN_FRONTEND: 'noninteractive' }, reject: false, timeout: INSTALL_TIMEOUT_MS },
  )
  if (!install.failed) return undefined
  return `apt-get install ${packages.join(' ')} failed: ${install.stderr.trim().split('\n').slice(-3).join(' | ')}`
}

/** Like `aptInstall`, but the packages' `services` stay off. A machine that has its own policy keeps it. */
export async function aptInstallWithoutServices(
  packages: readonly string[],
  services: readonly string[],
  report: (line: string) => void,
): Promise<string | undefined> {
  if (aptUnusable() !== undefined || existsSync(POLICY)) return aptInstall(packages, report)
  const links = services.map((name) => `/etc/systemd/system/multi-user.target.wants/${name}.service`)
  const added = links.filter((link) => !existsSync(link))
  const names = services.map((name) => `*${name}*`).join('|')
  writeFileSync(POLICY, `#!/bin/sh\ncase "$*" in ${names}) exit 101 ;; esac\n`, { mode: 0o755 })
  try {
    return await aptInstall(packages, report)
  } finally {
    rmSync(POLICY)
    // The packages also enable their services for the next boot.
    for (const link of added) rmSync(link, { force: true })
  }
}
