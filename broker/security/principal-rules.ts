/**
 * Turns a client's certificate into a user name, by `ssl.principal.mapping.rules`. The rules and existing ACLs expect
 * the subject as Java prints it (RFC 2253). Node prints it differently, so this file reads the certificate's bytes.
 */
import type { X509Certificate } from 'node:crypto'
import type { RE2JS } from 're2js'
import { ConfigError } from '../../common/properties/config-error.ts'
import { Der } from '../../common/runtime/der.ts'

/** Returns undefined if no rule gives the certificate a name. */
export type PrincipalOf = (certificate: X509Certificate) => string | undefined

type Rule = (subject: string) => string | undefined

/** One entry of the list. As in Apache Kafka, text after the flag is ignored. The last group is an invalid entry. */
const ENTRY = /\s*(?:(DEFAULT)\s*|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?)[^,]*|([^,]*))(?:,|$)/gy

/** Rejects with ConfigError if a rule is invalid. */
export async function loadPrincipalRules(text: string): Promise<PrincipalOf> {
  const rules: Rule[] = []
  for (const [, isDefault, pattern, replacement = '', flag = '', other] of text.matchAll(ENTRY)) {
    if (other) throw invalid(`"${other}" must be DEFAULT or RULE:pattern/replacement/`)
    if (isDefault) rules.push((subject) => subject)
    else if (pattern !== undefined) rules.push(ruleOf(await compile(pattern), replacement, flag))
  }
  return (certificate) => {
    const subject = subjectOf(certificate)
    const names = rules.values().map((rule) => rule(subject))
    return names.find((name) => name !== undefined) || undefined
  }
}

function invalid(problem: string): ConfigError {
  return new ConfigError(`ssl.principal.mapping.rules: ${problem}`)
}

/** RE2 takes linear time, whatever subject a client brings. */
async function compile(pattern: string): Promise<RE2JS> {
  const re2 = await import('re2js')
  try {
    return re2.RE2JS.compile(pattern)
  } catch (error) {
    throw invalid(
      `"${pattern}" is not a regular expression in the syntax of RE2: ${(error as Error).message}`,
    )
  }
}

/** An escaped character, a group by its number, or a group by its name. */
const REFERENCE = /\\(.)|\$(\d+)|\$\{(\w+)\}/g

/** The pattern must match the whole subject. Then every match is replaced, as Java's `replaceAll` does. */
function ruleOf(pattern: RE2JS, replacement: string, flag: string): Rule {
  for (const { 3: name } of replacement.matchAll(REFERENCE)) {
    if (name !== undefined && !Object.hasOwn(pattern.namedGroups(), name))
      throw invalid(`"${pattern.pattern()}" has no group named ${name}`)
  }
  return (subject) => {
    if (!pattern.matches(subject)) return undefined
    const match = pattern.matcher(subject)
    const expand = (whole: string, escaped?: string, digits?: string, group?: string): string => {
      if (digits === undefined) return escaped ?? match.group(group) ?? ''
      // With one group, $12 is that group and a 2. $2 stays as it is.
      let number = digits
      while (Number(number) > pattern.groupCount()) number = number.slice(0, -1)
      return number === '' ? whole : (match.group(Number(number)) ?? '') + digits.slice(number.length)
    }
    let name = ''
    let done = 0
    for (; match.find(); done = match.end())
      name += subject.slice(done, match.start()) + replacement.replaceAll(REFERENCE, expand)
    name += subject.slice(done)
    if (flag === '') return name
    return flag === 'L' ? name.toLowerCase() : name.toUpperCase()
  }
}

/** Java prints all other attributes as OID=#HEX, also e-mail addresses. */
const KEYWORDS: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
}

const TAG = { utf8: 12, printable: 19, teletex: 20, ia5: 22, general: 27, bmp: 30, version: 0xa0 }

/** The subject as Java's `X500Principal.getName()` returns it: the last part first. */
function subjectOf(certificate: X509Certificate): string {
  const signed = new Der(certificate.raw).at(0)
  const subject = signed.at(signed.at(0).tag === TAG.version ? 5 : 4)
  const parts = subject.children.map((part) => part.children.map(attributeText).join('+'))
  return parts.toReversed().join(',')
}

function attributeText(attribute: Der): string {
  const { oid } = attribute.at(0)
  const value = attribute.at(1)
  const keyword = KEYWORDS[oid]
  const text = keyword && textOf(value)
  if (text === undefined) return `${keyword ?? oid}=#${value.bytes.toString('hex')}`
  const escaped = text
    .replaceAll(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replaceAll(/[ \r]+/g, (blanks, at: number, all: string) =>
      at === 0 || at + blanks.length === all.length ? blanks.replaceAll(/./gs, '\\$&') : blanks,
    )
  return `${keyword}=${escaped}`
}

function textOf({ tag, content }: Der): string | undefined {
  if (tag === TAG.utf8) return content.toString()
  if (tag === TAG.bmp) return new TextDecoder('utf-16be', { ignoreBOM: true }).decode(content)
  return [TAG.printable, TAG.teletex, TAG.ia5, TAG.general].includes(tag)
    ? content.toString('latin1')
    : undefined
}
