/** An unchanged producer keeps its id, however a registry has spelled its schema. */
import { SchemaRegistry } from '../../../schemas/api.ts'
import { formerIdOf } from '../../../schemas/registry/identity.ts'
import { importSchemas } from '../../../schemas/registry/import.ts'
import { JudgeThread } from '../../../schemas/registry/judge.ts'
import { digestOf, recordOf, usedIdEntry } from '../../../schemas/registry/records.ts'
import { State } from '../../../schemas/registry/state.ts'
import { parseJson, printJson } from '../../../schemas/formats/exact-json.ts'
import { fixed, useRegistry } from '../../support/registry.ts'

const registry = useRegistry()

const UUID = { type: 'string', 'connect.version': 1, 'connect.name': 'io.debezium.data.Uuid' }
const record = (name: string, type: unknown, field = 'id'): string =>
  JSON.stringify({ type: 'record', name, fields: [{ name: field, type }] })
/** As Karapace serves it. */
const sorted = (text: string): string => printJson(parseJson(text), { sortsNames: true })
const lookUp = async (subject: string, schema: string, more = {}) =>
  (await registry.ask(`POST /subjects/${subject}`, { schema, ...more })).body.id

let lastId = 0
async function imported(subject: string, schema: string, more = {}): Promise<number> {
  const version = { subject, version: 1, id: (lastId += 1000), schema, ...more }
  expect((await registry.ask('POST /import', { versions: [version] })).body).toMatchObject({ clashes: [] })
  return version.id
}

async function erase(...subjects: string[]): Promise<void> {
  for (const subject of subjects)
    for (const query of ['', '?permanent=true'])
      expect((await registry.ask(`DELETE /subjects/${subject}${query}`)).status).toBe(200)
}

test.each([
  ['AVRO', record('shop.Key', UUID), sorted],
  ['JSON', JSON.stringify({ type: 'object', title: 'a\nb', properties: { id: UUID } }), sorted],
  [
    'PROTOBUF',
    'syntax = "proto3"; package a.b; message K { int32 id = 1; }',
    (text: string) => `// K\n${text}`,
  ],
])(
  '%s keeps an imported id in each subject, and after a permanent deletion',
  async (schemaType, schema, respell) => {
    const [moved, fresh, again] = [`${schemaType}-moved`, `${schemaType}-fresh`, `${schemaType}-again`]
    const id = await imported(moved, respell(schema), { schemaType })
    await imported(again, schema, { schemaType, id })
    for (const subject of [moved, fresh]) {
      expect(await registry.register(subject, schema, { schemaType })).toBe(id)
      expect(await lookUp(subject, schema, { schemaType })).toBe(id)
      expect((await registry.ask(`GET /subjects/${subject}/versions`)).body).toEqual([1])
    }
    await erase(moved, fresh, again)
    expect(await registry.register(moved, schema, { schemaType })).toBe(id)
    expect((await registry.ask(`GET /schemas/ids/${id}`)).status).toBe(200)
  },
)

test('where one schema has two ids, each spelling keeps its own', async () => {
  const own = record('Twice', UUID)
  const ids = [await imported('twice', sorted(own)), await imported('twice', own, { version: 2 })]
  for (const [index, schema] of [sorted(own), own].entries())
    for (const subject of ['twice', `twice-${index}`])
      expect(await registry.register(subject, schema)).toBe(ids[index])
  await registry.ask('DELETE /subjects/twice/versions/2')
  expect(await registry.register('twice', own)).toBe(ids[0])
})

test('another annotation or other metadata is another schema', async () => {
  const ids = [
    await registry.register('a', record('Other', UUID)),
    await registry.register('b', record('Other', { ...UUID, 'connect.version': 2 })),
    await registry.register('c', record('Other', UUID), { metadata: { properties: { a: 'b' } } }),
  ]
  expect(new Set(ids).size).toBe(3)
})

test('an Avro schema with references is found and served in one piece', async () => {
  const references = [{ name: 'F', subject: 'part', version: 1 }]
  await registry.register('part', fixed(1))
  const id = await registry.register('whole', record('Whole', 'F'), { references })
  const schema = record('Whole', JSON.parse(fixed(1)))
  expect([await lookUp('whole', schema), await registry.register('copy', schema)]).toEqual([id, id])
  expect((await registry.ask(`GET /schemas/ids/${id}?format=resolved`)).body).toEqual({ schema })

  // The same reference now stands for another type, so the id must not return.
  await erase('copy', 'whole', 'part')
  await registry.register('part', fixed(2))
  expect(await registry.register('whole', record('Whole', 'F'), { references })).not.toBe(id)
})

test('a deletion that has kept only the digest gives the id back too', async () => {
  const [state, judge, schema] = [new State(), new JudgeThread(), { schema: fixed(3) }]
  state.take(recordOf(usedIdEntry({ id: 7, digest: digestOf(schema) })), 0)
  expect(await formerIdOf(state, judge.ask, [schema, schema]).finally(() => judge.close())).toBe(7)
})

test('an import lists the schemas that we cannot parse, and their producers keep their ids', async () => {
  const [avro, proto] = [
    record('Odd', 'int', 'user-id'),
    'syntax = "proto3"; message M { option (own) = 1; }',
  ]
  const type = { schemaType: 'PROTOBUF' }
  const ids = [
    await imported('dash', sorted(avro)),
    await imported('option', proto.replaceAll('; ', ';\n'), type),
  ]
  expect([await lookUp('dash', avro), await registry.register('option', proto, type)]).toEqual(ids)
  await expect(registry.register('dash', record('Odd', 'long', 'user-id'))).rejects.toThrow('42201')
  const client = new SchemaRegistry({ urls: registry.url })
  expect((await importSchemas(client, client, true)).invalid).toEqual([
    expect.stringMatching(/^Version 1 of dash, .*user-id/),
    expect.stringMatching(/^Version 1 of option, .*\(own\)/),
  ])
})

test('IMPORT mode warns of an id that the cluster may have given before', async () => {
  await registry.ask('POST /import', { highestId: 50_000 })
  await registry.ask('PUT /mode/chosen', { mode: 'IMPORT' })
  const warningFor = async (id: number) => {
    const body = JSON.stringify({ id, schema: fixed(id) })
    return (await fetch(`${registry.url}/subjects/chosen/versions`, { method: 'POST', body })).headers.get(
      'warning',
    )
  }
  expect([await warningFor(50_000), await warningFor(50_001)]).toEqual([
    expect.stringContaining('The id 50000'),
    null,
  ])
})
