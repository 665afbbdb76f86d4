/** For a host whose key has changed: names the line with the old key, and the command that replaces it. */
import { readFileSync } from 'node:fs'

import { lossyText } from '../../common/runtime/text-file.ts'
import { quote } from '../commands/shell.ts'
import type { HostKey, KnownKeys } from './known-hosts.ts'

export function howToReplace(offered: HostKey, known: KnownKeys): string {
  const { place = 'the inventory', command = offered } = replacementOf(offered, known) ?? {}
  return `replace the old key with it in ${place}:\n  ${command}`
}

/** Undefined if no file has the old key. */
export function replacementOf(
  offered: HostKey,
  { accepted, files = [] }: KnownKeys,
): { place: string; command: string } | undefined {
  const [type] = offered.split(' ')
  const [, known] = accepted.find((key) => key.startsWith(`${type} `))?.split(' ') ?? []
  for (const file of known === undefined ? [] : files) {
    const line = linesOf(file).findIndex((text) => text.includes(known!)) + 1
    if (line === 0) continue
    const exchange = `s|${known}|${offered.split(' ')[1]}|`
    return { place: `${file}:${line}`, command: `sed -i.old ${quote(exchange)} ${quote(file)}` }
  }
  return undefined
}

function linesOf(file: string): string[] {
  try {
    return lossyText(readFileSync(file)).split('\n')
  } catch {
    return []
  }
}
