/**
 * Earlier releases, to run beside the present one and to provision hosts. A clone may not have their commits. The
 * repository therefore has the output of `git archive COMMIT` for the folders that the programs need, compressed with
 * Brotli.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { brotliDecompressSync } from 'node:zlib'

const ROOT = path.resolve(import.meta.dirname, '../..')

/**
 * Creates `folder` and unpacks the release into it. The release runs with the packages of this checkout, and
 * builds releases from them.
 */
export function unpackFormerRelease(
  folder: string,
  commit: '5d4c42a' | '1ca2807' | '632c876d' | 'f7c6d63b' = '5d4c42a',
): void {
  const archive = readFileSync(path.join(ROOT, `tests/fixtures/checkout-${commit}.tar.br`))
  mkdirSync(folder)
  execFileSync('tar', ['-x', '-C', folder], { input: brotliDecompressSync(archive) })
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'))
  copyFileSync(path.join(ROOT, 'package-lock.json'), path.join(folder, 'package-lock.json'))
}
