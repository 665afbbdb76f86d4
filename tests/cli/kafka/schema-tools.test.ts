/** The console tools with schemas, by our options and by Confluent's names. */
import { mkdirSync, writeFileSync } from 'node:fs'

import { avroOrder, FORMATS, LARGE_ID, NOTE, useGate } from '../../schemas/serdes/samples.ts'
import { useRegistry } from '../../support/registry.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { runOurs, type ToolContext } from '../harness/in-process.ts'

const newPath = tempFolder()
const server = useRegistry({
  overrides: { 'group.initial.rebalance.delay.ms': '0', 'offsets.topic.num.partitions': '1' },
})
const gate = useGate(() => server.url)
const LINE = `{"id":${LARGE_ID},"city":"Köln"}\n`

function run(tool: string, words: string, context?: ToolContext) {
  return runOurs(`${tool} --bootstrap-server ${server.broker.address} ${words}`, context)
}
const produce = (words: string, stdin: string) => run('kafka-console-producer', words, { stdin })
const consume = (words: string) => run('kafka-console-consumer', `--exit-at-end ${words}`)

function fileWith(schema: string | object): string {
  const file = newPath('schema')
  writeFileSync(file, `\uFEFF${typeof schema === 'string' ? schema : JSON.stringify(schema)}\r\n`)
  return file
}

test.each(FORMATS)(
  "$name: our options and Confluent's tools write and read the same",
  async ({ name, schema }) => {
    const [topic, file, url] = [
      `--topic ${name}`,
      fileWith(schema),
      `--property schema.registry.url=${server.url}`,
    ]
    expect(await produce(`${topic} --schema-registry ${server.url} --schema ${file}`, LINE)).toEqual({
      code: 0,
      stdout: '',
      stderr: '',
    })
    const { id } = (await server.ask(`GET /subjects/${name}-value/versions/1`)).body
    for (const property of [`value.schema.file=${file}`, `value.schema.id=${id}`, `'value.schema=${schema}'`])
      expect(
        await run(`kafka-${name}-console-producer`, `${topic} ${url} --property ${property}`, {
          stdin: LINE,
        }),
      ).toMatchObject({ code: 0, stderr: '' })
    // Protobuf's JSON has 64 bits as a string.
    const withoutQuotes = ({ stdout }: { stdout: string }): string =>
      stdout.replaceAll(`"${LARGE_ID}"`, String(LARGE_ID))
    expect(withoutQuotes(await consume(`${topic} --schema-registry ${server.url}`))).toBe(LINE.repeat(4))
    const theirs = await run(
      `kafka-${name}-console-consumer`,
      `${topic} ${url} --from-beginning --max-messages 1 --property print.schema.ids=true`,
    )
    expect(withoutQuotes(theirs)).toBe(`${LINE.trim()}\t${id}\n`)
  },
)

test("keys, tombstones, and Avro's own JSON for unions", async () => {
  const common = `--topic keyed --property schema.registry.url=${server.url}`
  const reader = `${common} --line-reader io.confluent.kafka.formatter.AvroMessageReader --property parse.key=true --property null.marker=NULL --property value.schema.file=${fileWith(avroOrder(NOTE))}`
  const value = '{"id":1,"city":"Ulm","note":{"string":"x"}}'
  expect((await produce(reader, '')).stderr).toMatch('key.serializer=StringSerializer')
  await produce(`${reader} --property 'key.schema="string"'`, `"a"\t${value}\n"a"\tNULL\n`)
  await produce(
    `${reader} --property key.serializer=org.apache.kafka.common.serialization.StringSerializer`,
    `b\t${value}\n`,
  )
  const formatter = `${common} --formatter io.confluent.kafka.formatter.AvroMessageFormatter --property print.key=true`
  expect(await consume(formatter)).toMatchObject({
    code: 1,
    stdout: `"a"\t${value}\n"a"\tnull\n`,
    stderr: expect.stringContaining('--key-deserializer'),
  })
  expect(
    (await consume(`${formatter} --partition 0 --offset 2 --key-deserializer StringDeserializer`)).stdout,
  ).toBe(`b\t${value}\n`)
  const found = await consume(`${common} --schemas --output json --grep '"note":"x"'`)
  expect(
    found.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as object),
  ).toMatchObject([
    { key: 'a', keySchemaId: expect.any(Number), value: { note: 'x' }, valueSchemaId: expect.any(Number) },
    { key: 'b', offset: 2 },
  ])
})

test('a line that does not fit ends the producer, and the lines before it are written', async () => {
  const words = `--topic strict --schema-registry ${server.url}`
  const { code, stderr } = await produce(
    `${words} --schema ${fileWith(avroOrder())}`,
    `${LINE}{"id":1}\n${LINE}`,
  )
  expect([code, stderr]).toEqual([1, expect.stringMatching(/line number 2 .*city/)])
  await produce(`${words} --schema latest`, LINE)
  await produce('--topic strict', 'plain\n')
  expect((await consume(words)).stdout).toBe(`${LINE}${LINE}plain\n`)
})

test("a decimal in quotes is digits, and only for Confluent's tool bytes; a schema may begin with comments", async () => {
  const price = { name: 'price', type: { type: 'bytes', logicalType: 'decimal', precision: 18, scale: 2 } }
  const file = fileWith(`// A\n/* B */ ${JSON.stringify({ type: 'record', name: 'R', fields: [price] })}`)
  const words = `--topic prices --property schema.registry.url=${server.url}`
  const { code, stderr } = await produce(`${words} --schema ${file}`, '{"price":"12.50"}\n{"price":"N/A"}\n')
  expect([code, stderr]).toEqual([1, expect.stringMatching(/line number 2 .*price must be a decimal/)])
  await run('kafka-avro-console-producer', `${words} --property value.schema.file=${file}`, {
    stdin: '{"price":"1"}\n',
  })
  expect((await consume(`${words} --schemas`)).stdout).toBe('{"price":12.50}\n{"price":0.49}\n')
})

test('a group commits no record that the registry has kept from being printed', async () => {
  await produce(`--topic held --schema-registry ${server.url} --schema ${fileWith(avroOrder())}`, LINE)
  const words = `--topic held --group g --from-beginning --skip-message-on-error --schema-registry ${gate.url}`
  gate.fault = 403
  expect(await consume(words)).toMatchObject({ code: 1, stdout: '' })
  gate.fault = undefined
  expect(await consume(words)).toMatchObject({ code: 0, stdout: LINE })
})

test('--cluster has the registry of its entry', async () => {
  const home = newPath('config')
  mkdirSync(`${home}/brokerkit`, { recursive: true })
  writeFileSync(
    `${home}/brokerkit/clusters.yaml`,
    `shop: { bootstrap.servers: "${server.broker.address}", schema.registry.url: "${server.url}" }`,
  )
  const env = { XDG_CONFIG_HOME: home }
  await runOurs(`kafka-console-producer --cluster shop --topic named --schema ${fileWith(avroOrder())}`, {
    env,
    stdin: LINE,
  })
  expect(
    (await runOurs('kafka-avro-console-consumer --cluster shop --topic named --exit-at-end', { env })).stdout,
  ).toBe(LINE)
})
