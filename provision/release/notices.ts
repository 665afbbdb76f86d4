/** Collects the licences of the third-party software that brokerkit ships. Each component is named by its package URL (purl). */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

import type { Lock } from './packages.ts'

export const NOTICES_FILE = 'THIRD-PARTY-NOTICES.txt'
/** Users have neither etcd's Go modules nor the web UI's packages, so their notices are generated and committed. */
export const BUILT_IN_NOTICES = { etcd: 'packaging/etcd-notices.txt', webUi: 'lib/console/notices.txt' }

const RULE = '='.repeat(80)
const LICENCE_FILE = /^(licen[cs]e|notice|copying|patents)([.-](?![cm]?[jt]s$|go$).+)?$/i
const HEADER = `brokerkit is licensed under the Apache License 2.0 (see LICENSE). It comes with the software below.

  pkg:npm/node-*   Node.js, with the libraries that are built into it
  pkg:npm/*        npm packages, and the libraries in the web UI
  pkg:golang/*     the default etcd, with the Go modules that are built into it

`

export interface Component {
  readonly purl: string
  readonly licence: string
}

/** Returns the whole text of NOTICES_FILE. `packageFolders` are the npm packages that are shipped, including Node. */
export function thirdPartyNotices(root: string, packageFolders: readonly string[]): string {
  const builtIn = Object.values(BUILT_IN_NOTICES).map((file) => readText(path.join(root, file)))
  return `${[HEADER + noticesOf(packageFolders.map(npmComponent)).trim(), ...builtIn].join('\n\n')}\n`
}

/** The folders of the packages that `npm ci --omit=dev` installs on this platform. */
export function installedPackages(root: string): string[] {
  const { packages } = JSON.parse(readText(path.join(root, 'package-lock.json'))) as Lock
  return Object.entries(packages)
    .filter(([place, { dev }]) => place !== '' && dev !== true)
    .map(([place]) => path.join(root, place))
    .filter((folder) => existsSync(path.join(folder, 'package.json')))
}

/** Components with the same licence text share one section. */
export function noticesOf(components: readonly Component[]): string {
  const sections = Map.groupBy(components, ({ licence }) => licence.replaceAll(/\s+/g, ' ')).values()
  return [...sections]
    .map((same) =>
      [RULE, ...new Set(same.map(({ purl }) => purl)), RULE, '', same[0]!.licence, ''].join('\n'),
    )
    .join('\n')
}

/** The reverse of `noticesOf`. */
export function componentsIn(notices: string): Component[] {
  const sections = notices.split(new RegExp(`^${RULE}\\n(?=pkg:)`, 'm')).slice(1)
  return sections.flatMap((section) => {
    const end = section.indexOf(RULE)
    const licence = section.slice(end + RULE.length).trim()
    return purlsIn(section.slice(0, end)).map((purl) => ({ purl, licence }))
  })
}

export function purlsIn(notices: string): string[] {
  return notices.match(/^pkg:\S+/gm) ?? []
}

export function npmPurl(name: string, version: string): string {
  return `pkg:npm/${name.replace('@', '%40')}@${version}`
}

export function npmComponent(folder: string): Component {
  const { name, version, license } = JSON.parse(readText(path.join(folder, 'package.json'))) as {
    name: string
    version: string
    license?: string
  }
  const declared = `Licence: ${license ?? 'not declared'}. The package has no licence file of its own.`
  return { purl: npmPurl(name, version), licence: licenceIn(folder) ?? licenceInReadme(folder) ?? declared }
}

/** Joins files such as LICENSE and NOTICE. */
export function licenceIn(folder: string): string | undefined {
  return textsIn(folder, LICENCE_FILE).join('\n\n') || undefined
}

function licenceInReadme(folder: string): string | undefined {
  return /^#+ licen[cs]e\s+([^]*copyright[^]*)/im.exec(textsIn(folder, /^readme\.md$/i).join())?.[1]
}

function textsIn(folder: string, pattern: RegExp): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) => (entry.isFile() && pattern.test(entry.name) ? entry.name : []))
    .toSorted()
    .map((name) => readText(path.join(folder, name)))
}

function readText(file: string): string {
  return readFileSync(file, 'utf8').replaceAll('\r\n', '\n').trim()
}
