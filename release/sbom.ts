/** The software bill of materials in CycloneDX 1.5. `npm sbom` would lack etcd, Node itself, and the libraries inside the web UI. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { BUILT_IN_NOTICES, npmPurl, purlsIn } from '../provision/release/notices.ts'
import type { Lock, LockedPackage } from '../provision/release/packages.ts'

export interface SbomComponent {
  readonly type: 'application' | 'library'
  readonly name: string
  readonly version?: string | undefined
  readonly purl: string
  readonly cpe?: string
  readonly licenses?: readonly { readonly expression: string }[]
  readonly hashes?: readonly { readonly alg: 'SHA-512'; readonly content: string }[]
}

export interface Sbom {
  readonly bomFormat: 'CycloneDX'
  readonly specVersion: '1.5'
  readonly version: 1
  readonly metadata: { readonly component: SbomComponent }
  readonly components: readonly SbomComponent[]
}

const NODE_PACKAGE = /^node-(bin-)?(linux|darwin|win)-/

/** Lists the packages of all platforms, whichever are installed here. */
export function sbomOf(root: string, version: string): Sbom {
  const read = (file: string): string => readFileSync(path.join(root, file), 'utf8')
  const { '': own, ...packages } = (JSON.parse(read('package-lock.json')) as Lock).packages
  const builtIn = Object.values(BUILT_IN_NOTICES).flatMap((file) => purlsIn(read(file)))
  const components = new Map(builtIn.map((purl) => [purl, namedBy(purl)]))
  for (const [place, locked] of Object.entries(packages)) {
    const component = npmComponent(place.split('node_modules/').at(-1)!, locked)
    if (locked.dev !== true || components.has(component.purl)) components.set(component.purl, component)
  }
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { ...npmComponent('brokerkit', { ...own, version }), type: 'application' } },
    components: [...components.keys()].toSorted().map((purl) => components.get(purl)!),
  }
}

function namedBy(purl: string): SbomComponent {
  const [name, version] = purl.slice(purl.indexOf('/') + 1).split('@')
  return { type: 'library', name: decodeURIComponent(name!), version, purl }
}

function npmComponent(name: string, { version, license, integrity }: LockedPackage): SbomComponent {
  const sha512 = /^sha512-(\S+)/.exec(integrity ?? '')?.[1]
  return {
    ...namedBy(npmPurl(name, version!)),
    // Scanners know the vulnerabilities of Node by this name, and not by the npm package that brings it.
    ...(NODE_PACKAGE.test(name) && { cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*` }),
    ...(license !== undefined && { licenses: [{ expression: license }] }),
    ...(sha512 !== undefined && {
      hashes: [{ alg: 'SHA-512', content: Buffer.from(sha512, 'base64').toString('hex') }],
    }),
  }
}
