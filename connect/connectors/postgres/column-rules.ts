/** The keys that shorten or hide the text of columns. Their names hold their arguments, as in `column.mask.with.12.chars`. */
import { createHash } from 'node:crypto'

import type { Problem, Properties } from '../../plugin/settings.ts'
import { type NameList, nameListOf } from './name-list.ts'
import type { Context } from './settings.ts'

export interface ColumnRule {
  readonly columns: NameList
  /** They go into the column's schema. */
  readonly parameters: Readonly<Record<string, string>>
  /** `width` is the n of varchar(n). */
  change(text: string | null, width: number | undefined): string | null
}

const MASKED = { masked: 'true' }

/** Sorted, so that a mask wins over a truncation. */
const keysOf = (properties: Properties): string[] =>
  Object.keys(properties)
    .filter((key) => /^column\.(mask|truncate)\./.test(key))
    .sort()

export function columnRulesOf(properties: Properties): ColumnRule[] {
  return keysOf(properties).map((key) => ruleOf(key, properties[key]!))
}

/** What each rule that excludes, masks or truncates matches. The first list that matches is the one that counts. */
export function hidingListsOf({
  settings,
  properties,
}: Pick<Context, 'settings' | 'properties'>): NameList[] {
  const excluded = settings['column.exclude.list']
  return [...(excluded ? [excluded] : []), ...columnRulesOf(properties).map(({ columns }) => columns)]
}

export function columnRuleProblems(properties: Properties): Problem[] {
  return keysOf(properties).flatMap((key) => {
    try {
      ruleOf(key, properties[key]!).change('test', undefined)
      return []
    } catch (error) {
      return [
        { key, message: `The key ${key.replace(/salt.*/, 'salt.…')} is wrong: ${(error as Error).message}` },
      ]
    }
  })
}

function ruleOf(key: string, list: string): ColumnRule {
  const columns = nameListOf(list)
  const [, kind, length = ''] = /^column\.(truncate\.to|mask\.with)\.(\d{1,8})\.chars$/.exec(key) ?? []
  if (kind === 'mask.with') return { columns, parameters: MASKED, change: () => '*'.repeat(Number(length)) }
  if (kind)
    return {
      columns,
      parameters: { truncateLength: length },
      change: (text) => text && text.slice(0, Number(length)),
    }
  const [, v2, algorithm, salt] = /^column\.mask\.hash\.(v2\.)?([^.]+)\.with\.salt\.(.+)$/.exec(key) ?? []
  if (!algorithm || !salt)
    throw new Error(
      'It must look like column.truncate.to.20.chars, column.mask.with.12.chars or column.mask.hash.v2.SHA-256.with.salt.SALT.',
    )
  const hash = (text: string): string =>
    createHash(algorithm)
      .update(salt)
      .update(v2 ? text : serialized(text))
      .digest('hex')
  return { columns, parameters: MASKED, change: (text, width) => text && hash(text).slice(0, width) }
}

/** The first version hashes what Java's ObjectOutputStream writes. That encodes each half of a surrogate pair alone. */
function serialized(text: string): Buffer {
  const bytes = text.split('').flatMap((unit) => {
    const code = unit.charCodeAt(0)
    return code < 0x800
      ? [...Buffer.from(unit)]
      : [0xe0 | (code >> 12), 0x80 | ((code >> 6) & 63), 0x80 | (code & 63)]
  })
  const [tag, digits] = bytes.length > 0xffff ? ['7c', 16] : ['74', 4]
  const head = `aced0005${tag}${bytes.length.toString(16).padStart(digits, '0')}`
  return Buffer.concat([Buffer.from(head, 'hex'), Buffer.from(bytes)])
}
