/** What package.json offers: its commands, and its libraries. */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

export const ROOT = path.resolve(import.meta.dirname, '../../..')

const PACKAGE = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8')) as {
  readonly bin: Readonly<Record<string, string>>
  readonly files: readonly string[]
  readonly exports: Readonly<Record<string, { readonly default: string }>>
}

/** The commands that npm installs. */
export function offeredCommands(): string[] {
  return Object.entries(PACKAGE.bin).flatMap(([name, file]) => (isPacked(file) ? [name] : []))
}

/** Whether programs can import `brokerkit/NAME`. */
export function isLibrary(name: string): boolean {
  const file = PACKAGE.exports[`./${name}`]?.default
  return file !== undefined && isPacked(path.normalize(file))
}

function isPacked(file: string): boolean {
  return (
    PACKAGE.files.some((entry) => `${file}/`.startsWith(`${entry}/`)) && existsSync(path.join(ROOT, file))
  )
}
