/**
 * The text of a program of provision/on-host that a host gets through stdin. Its types are removed here, once. A host would have to
 * do that for each call, which doubles the program's processor time.
 */
import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import process from 'node:process'

const texts = new Map<string, string>()

export function programText(name: string): Buffer {
  if (!texts.has(name))
    texts.set(name, withoutTypes(readFileSync(new URL(`../on-host/${name}.ts`, import.meta.url), 'utf8')))
  return Buffer.from(texts.get(name)!)
}

/** Node warns that this function may change. An operator can do nothing about that. */
function withoutTypes(source: string): string {
  const emitWarning = process.emitWarning.bind(process)
  process.emitWarning = () => {}
  try {
    return stripTypeScriptTypes(source)
  } finally {
    process.emitWarning = emitWarning
  }
}
