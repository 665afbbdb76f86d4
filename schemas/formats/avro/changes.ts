/** The differences between a reader and a writer that Avro's rules allow, although they lose or change data. */
import { type Misreading, misreadingOf } from '../../../common/logical-types.ts'
import { Comparison, matches, sourcesOf } from './compare.ts'
import { meaningsOf } from './logical.ts'
import { pathOf } from './misfit.ts'
import type { CollectionType, EnumType, RecordType, Type } from './model.ts'

export interface Changes {
  /** The writer's fields and symbols that the reader lacks. */
  readonly dropped: string[]
  /** The fields whose integers become a float or a double. */
  readonly rounded: string[]
  /** The fields with another logical type. */
  readonly misreadings: Misreading[]
}

const MAX_LISTED = 20

export function changesOf(readerRoot: Type, writerRoot: Type): Changes {
  const changes: Changes = { dropped: [], rounded: [], misreadings: [] }
  const note = (list: string[], text: string): unknown => list.length < MAX_LISTED && list.push(text)
  const comparison = new Comparison()
  const seen = new Map<Type, Set<Type>>()
  const pairs: [reader: Type | undefined, writer: Type, path: string[]][] = [[readerRoot, writerRoot, []]]
  for (const [reader, writer, path] of pairs) {
    if (reader === undefined || reader === writer) continue
    const place = (...more: string[]): string =>
      path.length + more.length === 0 ? 'the value' : `the field ${pathOf([...path, ...more])}`
    if (writer.kind === 'union') for (const branch of writer.branches) pairs.push([reader, branch, path])
    else if (reader.kind === 'union') pairs.push([comparison.branchFor(reader, writer), writer, path])
    else if (!matches(reader, writer)) continue
    else if ('items' in writer) pairs.push([(reader as CollectionType).items, writer.items, [...path, '[]']])
    else if (writer.kind === 'enum') {
      const known = new Set((reader as EnumType).symbols)
      for (const symbol of writer.symbols)
        if (!known.has(symbol)) note(changes.dropped, `the symbol ${symbol} of ${place()}`)
    } else if (writer.kind === 'record') {
      const readers = seen.get(writer) ?? seen.set(writer, new Set()).get(writer)!
      if (readers.has(reader)) continue
      readers.add(reader)
      const unread = new Set(writer.fields)
      for (const field of (reader as RecordType).fields)
        for (const source of sourcesOf(field, writer)) {
          unread.delete(source)
          pairs.push([field.type, source.type, [...path, field.name]])
        }
      for (const { name } of unread) note(changes.dropped, place(name))
    } else {
      if (['int', 'long'].includes(writer.kind) && ['float', 'double'].includes(reader.kind))
        note(changes.rounded, place())
      const isFromConnect = [writer, reader].some(({ properties }) => properties.has('connect.name'))
      changes.misreadings.push(...misreadingOf(pathOf(path), ...meaningsOf(writer, reader), isFromConnect))
    }
  }
  return changes
}
