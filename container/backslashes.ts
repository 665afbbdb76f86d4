/**
 * Reads the backslashes in a variable. Other images copy a value into a properties file, so their users write that
 * format's escapes. Users of this image also write values as they are meant. The value itself shows which it is. Where it
 * does not, it stays as it is, and a warning says so. Warnings never quote a value.
 */
import { rowOfSetting } from '../broker/config/listener-keys.ts'
import { parseProperties } from '../common/properties/properties-file.ts'
import { parseJaas } from '../common/security/jaas.ts'

/** Settings of Kafka that the container reads in the broker's place. */
const OF_CONTROLLERS = /^(controller\.(quorum|listener)\.|process\.roles$)/
const PEM = /ssl\.(keystore\.(key|certificate\.chain)|truststore\.certificates)$/

const ESCAPE = /\\(?:\r?\n[ \t\f]*|u[\da-fA-F]{4}|.|$)/gs
const LINE_END = /^\\(\r?\n|$)/
/** Without `\t` and `\n`, because of names such as `DOMAIN\tom`. */
const USUAL_ESCAPE = /^\\([\\:= ]|u.{4})$/
/** Without `\=`, which the subject of a certificate can have. YAML's `>` turns a continued line into `, \ `. */
const SIGN_OF_ESCAPES = /\\[\\:u]|[,; ]\\ /
/** In a rule, `\\,` matches the backslash in a subject, and `\\$1` puts one into a name. So these are no signs. */
const SIGN_IN_RULES = /\\\\([dpsw/\\@_-]|\.[\w(])|\\[:u]|,\s*\\ /i

export interface Reading {
  readonly value: string
  readonly warning?: string
}

/** `key` is the setting of `variable`. The images' own variables, such as KAFKA_CLIENT_PASSWORDS, have no escapes. */
export function readBackslashes(variable: string, key: string, text: string): Reading {
  const row = rowOfSetting(key)
  if (!text.includes('\\') || (row === undefined && !OF_CONTROLLERS.test(key))) return { value: text }
  if (PEM.test(key) || (key.endsWith('sasl.jaas.config') && !isJaas(text))) return { value: unescaped(text) }
  const kept = `${variable} keeps its backslashes. Apache Kafka's image would read them as escapes of a properties file, such as two for one. If you meant that, write the value without those escapes.`
  if (row?.type === 'password')
    return { value: text, warning: `${kept} A file in ${variable}_FILE gives no warning.` }

  const line = text.replaceAll(ESCAPE, (escape) => (LINE_END.test(escape) ? '' : escape))
  const escapes = line.match(ESCAPE)
  if (escapes === null) return { value: line }
  const sign = key.endsWith('mapping.rules') ? SIGN_IN_RULES : SIGN_OF_ESCAPES
  if (!sign.test(line) || !escapes.every((escape) => USUAL_ESCAPE.test(escape)))
    return { value: line, warning: kept }
  const warning = `In ${variable}, a pair of backslashes counts as one, as in Apache Kafka's image. If you meant two, write four.`
  return { value: unescaped(line), ...(escapes.includes('\\\\') && { warning }) }
}

/** Unlike a properties file, a variable goes on after a line end without a backslash. */
function unescaped(text: string): string {
  return text.replaceAll(ESCAPE, (escape) => parseProperties(`key=${escape}`).get('key')!)
}

/** JAAS has escapes of its own inside quotes. A backslash between its options belongs to a properties file. */
function isJaas(text: string): boolean {
  try {
    const names = parseJaas(text, '').flatMap(({ className, options }) => [className, ...options.keys()])
    return !names.some((name) => name.startsWith('\\'))
  } catch {
    return false
  }
}
