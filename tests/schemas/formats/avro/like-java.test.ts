/** Apache Avro's Java library judges, prints, reads and writes the same schemas and records. */
import { isDeepStrictEqual } from 'node:util'

import { execa } from 'execa'

import { avro, rootOf } from '../../../../schemas/formats/avro/avro.ts'
import {
  fieldsByName,
  type RecordType,
  shortName,
  type Type,
} from '../../../../schemas/formats/avro/model.ts'
import { apacheAvro } from '../../../setup/apache-avro.ts'
import { describeWith } from '../../../support/requires.ts'
import { SEED } from '../../../support/soak.ts'
import { pairOf, randomOf, valueOf } from './random-schemas.ts'

const PAIRS = 10_000

function caseOf(index: number) {
  const texts = pairOf(`${SEED} ${index}`)
  const [reader, writer] = [avro.parse(texts[0], new Map()), avro.parse(texts[1], new Map())]
  const value = valueOf(rootOf(writer), randomOf(`${SEED} ${index} value`))
  return { texts, reader, writer, value, bytes: writer.codec().encode(value, 0) }
}

function recordsOf(root: Type): RecordType[] {
  const types = new Set([root])
  for (const type of types) {
    if (type.kind === 'record') for (const field of type.fields) types.add(field.type)
    if (type.kind === 'union') for (const branch of type.branches) types.add(branch)
    if ('items' in type) types.add(type.items)
  }
  return [...types].filter((type) => type.kind === 'record')
}

/** Java's reader ignores the aliases of fields if their record has moved to another namespace without an alias. Its verdict does not. */
function movesRenamedField(reader: Type, writer: Type): boolean {
  return recordsOf(reader).some((read) =>
    recordsOf(writer).some(
      (written) =>
        shortName(read.name) === shortName(written.name) &&
        ![read.name, ...read.aliases].includes(written.name) &&
        read.fields.some(({ aliases }) => aliases.some((alias) => fieldsByName(written).has(alias))),
    ),
  )
}

function outcomeOf(work: () => unknown): unknown {
  try {
    return work()
  } catch (error) {
    return (error as Error).message
  }
}

await describeWith(apacheAvro, 'Apache Avro', ({ java, classPath, mainClass }) => {
  test(`judges ${PAIRS} pairs of schemas as we do, and bytes and JSON go both ways`, async () => {
    const cases = Array.from({ length: PAIRS }, (_, index) => caseOf(index))
    const input = cases
      .map(({ texts, writer, bytes }) =>
        [...texts, bytes.toString('hex'), writer.codec().toJson(bytes, 0, 'standard')].join('\t'),
      )
      .join('\n')
    const options = { input, maxBuffer: 2 ** 30, reject: false }
    const { stdout, stderr, exitCode } = await execa(
      java,
      ['-XX:TieredStopAtLevel=1', '-cp', classPath, mainClass],
      options,
    )
    if (exitCode !== 0) throw new Error(stderr)
    const answers = stdout.split('\n')
    const differences: unknown[] = []
    const counts = { compatible: 0, exchanged: 0, resolved: 0 }
    for (const [index, { texts, reader, writer, value, bytes }] of cases.entries()) {
      const [verdict, print, json, hex, resolved] = answers[index]!.split('\t') as [
        string,
        string,
        string,
        string,
        string,
      ]
      const compare = (what: string, ours: unknown, theirs: unknown) =>
        isDeepStrictEqual(ours, theirs) || differences.push({ index, what, ours, theirs, texts })
      const codec = writer.codec()
      const isCompatible = reader.problemsReading(writer).length === 0
      compare('verdict', isCompatible ? 'COMPATIBLE' : 'INCOMPATIBLE', verdict)
      compare('print', writer.print(), print)
      // Java's grammar fails for a few recursive schemas, whatever the record is.
      if (!/^fails: .*(NullPointer|StackOverflow)/m.test(`${json}\n${hex}`)) {
        counts.exchanged++
        compare(
          'our bytes',
          value,
          outcomeOf(() => codec.decode(codec.fromJson(json, 0, 'standard'), 0)),
        )
        compare(
          "Java's bytes",
          value,
          outcomeOf(() => codec.decode(Buffer.from(hex, 'hex'), 0)),
        )
      }
      if (!isCompatible) continue
      counts.compatible++
      const ours = outcomeOf(() => writer.codec({ reader }).decode(bytes, 0))
      // Java replaces bytes that are not UTF-8. It also fails for some pairs that it has called compatible.
      if (String(ours).includes('not UTF-8') || (resolved.startsWith('fails') && typeof ours === 'object'))
        continue
      if (movesRenamedField(rootOf(reader), rootOf(writer))) continue
      // Java takes the characters of a string for the bytes of a decimal.
      if (reader.misreadings(writer).some(({ what }) => what.includes('the type string'))) continue
      counts.resolved++
      compare(
        'resolved',
        ours,
        outcomeOf(() => reader.codec().decode(Buffer.from(resolved, 'hex'), 0)),
      )
    }
    expect(differences.slice(0, 3)).toEqual([])
    expect(counts.compatible).toBeGreaterThan(PAIRS / 4)
    expect(counts.compatible).toBeLessThan((PAIRS * 3) / 4)
    expect(counts.exchanged).toBeGreaterThan(PAIRS * 0.99)
    expect(counts.resolved).toBeGreaterThan(counts.compatible * 0.95)
  }, 1_200_000)
})
