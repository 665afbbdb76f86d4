/** Masks the values of settings that have secrets, in files and in messages. Secrets are never printed. */
import { unifiedDiff } from './unified-diff.ts'

export const MASK = '********'

const SECRET_KEY = /password|passphrase|secret|jaas|credential|private[._-]?key|keystore\.key|auth\.token/i
/** `key=value`, `key: value`, `some.key value` and JSON's `"key": "value",`, also in a comment or after the sign of a diff line. */
const SETTING = /^([-+]?[\s#]*["']?)([\w.-]+)(["']?\s*[=:]\s*|(?<=\.\w+)\s+)(.*)$/s

export function isSecret(key: string): boolean {
  return SECRET_KEY.test(key)
}

/** Masks the value in one line of a settings file if its key is that of a secret. */
export function maskLine(line: string): string {
  const [, start, key, between, value] = SETTING.exec(line) ?? []
  if (key === undefined || !isSecret(key) || value === '') return line
  return `${start}${key}${between}${MASK}${value!.endsWith(',') ? ',' : ''}`
}

export function maskText(text: string): string {
  return linesOf(text).map(maskLine).join('\n')
}

/** The unified diff of two settings files. It shows that a secret has changed, but neither value. */
export function maskedDiff(before: string, after: string): string[] {
  return unifiedDiff(linesOf(before).join('\n'), linesOf(after).join('\n')).map(maskLine)
}

export function maskValue(key: string, value: string): string {
  return isSecret(key) ? MASK : value
}

/** Splits a text into lines, but joins the lines of a secret. A value goes on after a backslash, or in YAML by indentation. */
function linesOf(text: string): string[] {
  const lines: string[] = []
  let secret: { readonly at: number; readonly indent: number; isContinued: boolean } | undefined
  for (const line of text.split('\n')) {
    const indent = line.search(/\S/)
    const isContinued = /\\\r?$/.test(line)
    if (secret !== undefined && (secret.isContinued || indent > secret.indent)) {
      lines[secret.at] += line
      secret.isContinued = isContinued
    } else {
      const at = lines.push(line) - 1
      if (indent >= 0)
        secret = isSecret(SETTING.exec(line)?.[2] ?? '') ? { at, indent, isContinued } : undefined
    }
  }
  return lines
}
