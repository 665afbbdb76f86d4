/**
 * Earlier releases, to run beside the present one and to provision hosts. A clone may not have its commit. The
 * repository therefore has the output of `git archive COMMIT` for the folders that the programs need, compressed with
 * Brotli. `npm run release` adds an archive for each new version.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { brotliDecompressSync } from 'node:zlib'

import { compareVersions } from '../../common/runtime/version.ts'
import { RELEASE_BEFORE } from '../../provision/release/versions.ts'

const FIXTURES = path.resolve(import.meta.dirname, '../fixtures')

/** The samples of 0.1 to 0.4 have the names of their commits, and later ones have their versions. */
const COMMITS = ['5d4c42a', '1ca2807', '632c876d', 'f7c6d63b']

/** The names of the releases in tests/fixtures/releases, the oldest first. */
export const RELEASES: readonly string[] = readdirSync(path.join(FIXTURES, 'releases'), {
  withFileTypes: true,
})
  .flatMap((entry) => (entry.isDirectory() ? [entry.name] : []))
  .toSorted((a, b) => compareVersions(versionOfRelease(a), versionOfRelease(b)))

/** The newest release. Its commands and manuals are today's promises. */
export const LAST_RELEASE = RELEASES.at(-1)!

/** The release that the tests upgrade from, and roll back to. A new release does not change it, so the tests pass on its tag too. */
export const FORMER_RELEASE: string = RELEASE_BEFORE.version

export function versionOfRelease(release: string): string {
  return COMMITS.includes(release) ? `0.${COMMITS.indexOf(release) + 1}.0` : release
}

/**
 * Creates `folder` and unpacks the release into it. The release runs with the packages of this checkout, and
 * builds releases from them.
 */
export function unpackFormerRelease(folder: string, release = FORMER_RELEASE): void {
  const archive = readFileSync(path.join(FIXTURES, `checkout-${release}.tar.br`))
  mkdirSync(folder)
  execFileSync('tar', ['-x', '-C', folder], { input: brotliDecompressSync(archive) })
  symlinkSync(path.join(FIXTURES, '../../node_modules'), path.join(folder, 'node_modules'))
  copyFileSync(path.join(FIXTURES, '../../package-lock.json'), path.join(folder, 'package-lock.json'))
}

/** Unpacks the former release under the version 0.5.0, as a stand-in for one that is too old for a rolling upgrade. */
export function unpackTooOldRelease(folder: string): void {
  unpackFormerRelease(folder)
  const manifest = path.join(folder, 'package.json')
  writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(`"${FORMER_RELEASE}"`, '"0.5.0"'))
}
