import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'

import { ClientProperties } from '../../../client/api.ts'
import {
  avro,
  DataError,
  jsonSchema,
  messageNameOf,
  protobuf,
  RegistryAwayError,
  RegistryError,
  registryOptionsOf,
  schemaIdOf,
  SchemaRegistry,
} from '../../../schemas/api.ts'
import { StreamsBuilder, TestDriver } from '../../../streams/api.ts'
import { testAuthority } from '../../support/certificates.ts'
import { useRegistry } from '../../support/registry.ts'
import { avroOrder, FORMATS, LARGE_ID, NOTE, useGate } from './samples.ts'

const server = useRegistry()
const [gate, otherGate] = [useGate(() => server.url), useGate(() => server.url)]
const direct = (): SchemaRegistry => new SchemaRegistry({ urls: server.url })
const gated = (timeoutMs = 60_000): SchemaRegistry => new SchemaRegistry({ urls: gate.url, timeoutMs })
const ORDER = { id: 7, city: 'Köln' }

describe('serdes', () => {
  test('an Avro value that has lost data in a narrower schema is not written again, unless the user means it', async () => {
    const state = (...symbols: string[]) => ({
      name: 'state',
      type: { type: 'enum', name: 'State', symbols, default: 'NEW' },
    })
    const schema = avroOrder(state('NEW'))
    const wide = avro(direct(), { schema: avroOrder(state('NEW', 'PAID'), NOTE) })
    const [narrow, meant] = [
      avro<object>(direct(), { schema }),
      avro<object>(direct(), { schema, reader: schema }),
    ]
    const change = async (reader: typeof narrow, more: object): Promise<Buffer> => {
      const read = await reader.deserialize(await wide.serialize('wide', { ...ORDER, state: 'NEW', ...more }))
      expect(JSON.parse(JSON.stringify(read))).toEqual({ ...ORDER, state: 'NEW' })
      return avro(direct(), { schema }).serialize('narrow', { ...read, city: 'Ulm' })
    }
    await expect(change(narrow, { note: 'fragile' })).rejects.toThrow(/lacks.* the field note.*option reader/)
    await expect(change(narrow, { state: 'PAID' })).rejects.toThrow('the symbol PAID')
    await change(narrow, { note: null })
    await change(meant, { note: 'fragile' })
    await narrow.serialize('narrow', { ...ORDER, state: 'NEW' })
  })

  test.each(FORMATS)(
    '$name: a serde without a schema reads what another has written',
    async ({ name, serdeOf, schema }) => {
      const order = { id: LARGE_ID, city: 'Köln' }
      const value = await serdeOf(direct(), { schema }).serialize(name, order)
      expect(schemaIdOf(value)).toBe((await direct().version(`${name}-value`, 1)).id)
      const reader = serdeOf(gated())
      expect(() => reader.decode(value)).toThrow('await serde.prepare(records)')
      await Promise.all([reader.prepare([{ value }, { value }, { value: null }]), reader.deserialize(value)])
      expect([reader.decode(value), await reader.deserialize(value), await reader.deserialize(null)]).toEqual(
        [order, order, null],
      )
      expect(gate.requests).toHaveLength(1)
    },
  )

  test.each([
    [{ part: 'key' }, 'named-key'],
    [{ strategy: 'record' }, 'shop.Order'],
    [{ strategy: 'topic-record' }, 'named-shop.Order'],
    [{ subject: 'a/b c' }, 'a/b c'],
  ] as const)('%j registers the subject %s', async (options, subject) => {
    await avro(direct(), { schema: avroOrder(), ...options }).serialize('named', ORDER)
    expect(await direct().versions(subject)).toEqual([1])
  })

  test('a serde writes with its own, the latest or a fixed schema, and reads in the shape of its own', async () => {
    const [first, second] = [avroOrder(), avroOrder(NOTE)]
    const strict = avro(direct(), { schema: first, autoRegister: false })
    await expect(strict.serialize('grown', ORDER)).rejects.toThrow('grown-value does not have this schema')
    const ids = [await server.register('grown-value', first), await server.register('grown-value', second)]
    const [old, latest, fixed] = [
      await strict.serialize('grown', ORDER),
      await avro(direct(), { useLatest: true }).serialize('grown', { ...ORDER, note: 'fragile' }),
      await avro(direct(), { id: ids[0] }).serialize('grown', ORDER),
    ]
    expect([old, latest, fixed].map(schemaIdOf)).toEqual([ids[0], ids[1], ids[0]])
    expect(await avro(direct(), { schema: second }).deserialize(old)).toEqual({ ...ORDER, note: null })
    expect(await avro(direct(), { reader: first }).deserialize(latest)).toEqual(ORDER)
  })

  test('a new version that other libraries would misread gets a warning if the registry accepts it', async () => {
    for (const topic of ['scaled', 'signed'])
      await direct().request('PUT', `/config/${topic}-value`, { compatibilityPolicy: 'LENIENT' })
    const warnings: string[] = []
    const onWarning = (text: string): void => void warnings.push(text)
    for (const [scale, unit, type] of [
      [2, 'millis', 'int32'],
      [4, 'micros', 'uint32'],
    ]) {
      const schema = avroOrder(
        { name: 'price', type: ['null', { type: 'bytes', logicalType: 'decimal', precision: 9, scale }] },
        { name: 'at', type: { type: 'long', logicalType: `timestamp-${unit}` } },
      )
      await avro(direct(), { schema, onWarning }).encoderFor('scaled')
      const text = `syntax = "proto3"; message M { ${type} a = 1; }`
      await protobuf(direct(), { schema: text, onWarning }).encoderFor('signed')
    }
    expect(warnings).toEqual([
      expect.stringContaining('at has milliseconds in version 1, and microseconds in the new one'),
      expect.stringContaining('price has the scale 2 in version 1, and the scale 4 in the new one'),
      expect.stringContaining('M.a is int32 in version 1, and uint32 in the new one'),
    ])
  })

  test('JSON.stringify writes a long decimal of JSON Schema as that number', async () => {
    const serde = jsonSchema(direct(), { schema: {} })
    const head = (await serde.serialize('digits', 0)).subarray(0, 5)
    const text = '[0.12345678901234567891]'
    expect(JSON.stringify(await serde.deserialize(Buffer.concat([head, Buffer.from(text)])))).toBe(text)
  })

  test('references are registered with their text, or named by their version', async () => {
    const schema = 'syntax = "proto3"; import "place.proto"; message Other {} message Trip { Place to = 1; }'
    const place = { name: 'place.proto', schema: 'syntax = "proto3"; message Place { string city = 1; }' }
    const trip = { to: { city: 'Bonn' } }
    const written = await protobuf(direct(), { schema, references: [place], message: 'Trip' }).serialize(
      'trips',
      trip,
    )
    const references = [{ name: place.name, subject: place.name, version: 1 }]
    expect(
      await protobuf(direct(), { schema, references, message: 'Trip' }).serialize('trips', trip),
    ).toEqual(written)
    expect(await protobuf(direct()).deserialize(written)).toEqual(trip)
  })

  test('two versions of one reference are refused, and a stored schema with them is used with a warning', async () => {
    const money = (version: number) => ({ name: 'shop.Order', subject: 'twice', version })
    for (const schema of [avroOrder(), avroOrder(NOTE)]) await server.register('twice', schema)
    await server.register('list', { type: 'array', items: 'shop.Order' }, { references: [money(1)] })
    const both = {
      schema: '["shop.Order"]',
      references: [{ name: 'list', subject: 'list', version: 1 }, money(2)],
    }
    const warnings: string[] = []
    const serde = avro(direct(), { ...both, onWarning: (text) => void warnings.push(text) })
    await expect(serde.encoderFor('both')).rejects.toThrow('names both version 2 of "twice" and')
    await server.ask('POST /import', { versions: [{ ...both, subject: 'both-value', version: 1, id: 900 }] })
    expect(await serde.deserialize(await serde.serialize('both', ORDER))).toEqual(ORDER)
    expect(warnings).toEqual([expect.stringContaining('only the first one is used')])
  })

  test('Streams does not turn one Protobuf message into another', async () => {
    const schema = 'syntax = "proto3"; message Created { int32 id = 1; } message Cancelled { int32 id = 1; }'
    const serdeOf = (options = {}) => protobuf(direct(), { schema, ...options })
    async function passedOn(input: ReturnType<typeof serdeOf>, output = input): Promise<unknown> {
      const builder = new StreamsBuilder()
      builder.stream('in', { value: input }).to('out', { value: output })
      const topics = { in: { value: serdeOf({ message: 'Cancelled' }) } }
      const driver = await TestDriver.open(builder.build(), { topics })
      try {
        driver.input('in').pipe({ id: 1 })
        return messageNameOf(driver.output('out').readAll()[0]!.value)
      } finally {
        driver.close()
      }
    }
    await expect(passedOn(serdeOf())).rejects.toThrow(
      'is a Cancelled, but its serde writes each value as a Created',
    )
    expect(await passedOn(serdeOf(), serdeOf({ message: 'Cancelled' }))).toBe('Cancelled')
    expect(await passedOn(serdeOf({ reader: schema }))).toBe('Created')
  })

  test('a bad record fails alone, and with a DataError', async () => {
    const good = await avro(direct(), { schema: avroOrder() }).serialize('mixed', ORDER)
    const bad = [
      [good.subarray(0, 4), 'only 4 bytes'],
      [Buffer.from('{"id":7}'), 'without a schema registry'],
      [Buffer.from([0, 1, 2, 3, 4]), 'no schema with this id'],
      [
        await protobuf(direct(), { schema: FORMATS[1].schema }).serialize('other', ORDER),
        'has the type PROTOBUF',
      ],
      [good.subarray(0, -1), 'city'],
    ] as const
    const serde = avro(direct())
    await serde.prepare([good, ...bad.map(([bytes]) => bytes)].map((value) => ({ value })))
    expect(serde.decode(good)).toEqual(ORDER)
    for (const [bytes, words] of bad) {
      expect(() => serde.decode(bytes)).toThrow(DataError)
      expect(() => serde.decode(bytes)).toThrow(words)
    }
  })

  test("an option of Confluent's that would change the result is refused", () => {
    expect(() => avro(direct(), { 'auto.register.schemas': false } as never)).toThrow('Write autoRegister.')
    expect(() => avro({ schema: '"int"' } as never)).toThrow('avro(registry, { schema })')
  })
})

describe('the client', () => {
  test.each([503, 429, 'silent'] as const)(
    '%s means that the registry is away, and the serde recovers',
    async (fault) => {
      const value = await avro(direct(), { schema: avroOrder() }).serialize('away', ORDER)
      gate.fault = fault
      await expect(avro(gated(100)).deserialize(value)).rejects.toThrow(RegistryAwayError)
      gate.fault = undefined
      expect(await avro(gated()).deserialize(value)).toEqual(ORDER)
    },
  )

  test.each([401, 403, 404, 302])('%i is a refusal: no bad record, and no second try', async (fault) => {
    gate.fault = fault
    await expect(avro(gated()).deserialize(Buffer.from([0, 0, 0, 0, 1, 2]))).rejects.toThrow(RegistryError)
    expect(gate.requests).toHaveLength(1)
  })

  test('a failed registration is tried again at the next record', async () => {
    const serde = avro(gated(), { schema: avroOrder() })
    gate.fault = 403
    await expect(serde.serialize('later', ORDER)).rejects.toThrow(RegistryError)
    gate.fault = undefined
    expect(await serde.deserialize(await serde.serialize('later', ORDER))).toEqual(ORDER)
  })

  test('it goes on to the next address, and stays there', async () => {
    gate.fault = 503
    const registry = new SchemaRegistry({ urls: `${gate.url}, ${otherGate.url}/` })
    await registry.subjects()
    await registry.subjects()
    expect([gate.requests.length, otherGate.requests.length]).toEqual([1, 2])
  })

  test('TLS trusts the truststore of the registry, and a foreign certificate is a refusal', async () => {
    const { key, cert, ca } = await (await testAuthority()).issue('registry', { addresses: ['127.0.0.1'] })
    const secure = createServer({ key, cert }, (_, answer) => answer.end('["over TLS"]')).listen(
      0,
      '127.0.0.1',
    )
    await once(secure, 'listening')
    const subjectsWith = async (prefix: string): Promise<string[]> => {
      const properties = new ClientProperties({
        'schema.registry.url': `https://127.0.0.1:${(secure.address() as AddressInfo).port}`,
        [`${prefix}ssl.truststore.type`]: 'PEM',
        [`${prefix}ssl.truststore.certificates`]: ca,
      })
      return new SchemaRegistry((await registryOptionsOf(properties))!).subjects()
    }
    try {
      expect(await subjectsWith('schema.registry.')).toEqual(['over TLS'])
      await expect(subjectsWith('')).rejects.toThrow(RegistryError)
    } finally {
      secure.close()
    }
  })

  const JAAS = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="k" password="p";'
  test.each([
    [
      { 'basic.auth.credentials.source': 'USER_INFO', 'basic.auth.user.info': 'a:b:c' },
      `Basic ${btoa('a:b:c')}`,
    ],
    [{ 'schema.registry.basic.auth.user.info': 'a:b' }, `Basic ${btoa('a:b')}`],
    [{ 'bearer.auth.credentials.source': 'STATIC_TOKEN', 'bearer.auth.token': 't' }, 'Bearer t'],
    [
      {
        'basic.auth.credentials.source': 'SASL_INHERIT',
        'sasl.mechanism': 'PLAIN',
        'sasl.jaas.config': JAAS,
      },
      `Basic ${btoa('k:p')}`,
    ],
    [{ 'sasl.mechanism': 'PLAIN', 'sasl.jaas.config': JAAS }, undefined],
  ])("Confluent's keys %j give the login", async (keys, authorization) => {
    const options = await registryOptionsOf(
      new ClientProperties({ 'schema.registry.url': gate.url, ...keys }),
    )
    await new SchemaRegistry(options!).subjects()
    expect(gate.requests[0]!.headers.authorization).toBe(authorization)
  })

  test("a password is in no message, and a TLS cluster's password never goes out in plain text", async () => {
    gate.fault = 401
    const registry = new SchemaRegistry({ urls: gate.url.replace('//', '//anna:s%40cret@') })
    await expect(registry.subjects()).rejects.toThrow(/^(?!.*cret).*rejects the credentials/)
    expect(gate.requests[0]!.headers.authorization).toBe(`Basic ${btoa('anna:s@cret')}`)
    const cluster = { tls: {}, login: { mechanism: 'PLAIN', user: 'k', password: 'p' } } as const
    const loginAt = async (url: string) =>
      (await registryOptionsOf(new ClientProperties({ 'schema.registry.url': url }), { cluster }))!.login
    expect([await loginAt(gate.url), await loginAt(gate.url.replace('http', 'https'))]).toEqual([
      undefined,
      cluster.login,
    ])
  })
})
