/** The mistakes in connectors that show without a host. */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { tempFolder } from '../../support/temp-folder.ts'
import { workersWith } from '../../support/workers-in-memory.ts'

const SINK = { 'connector.class': 'FileStreamSink', topics: 'orders' }
const newPath = tempFolder()
const sinkWith = (keys: object): object => ({ connectors: { out: { ...SINK, ...keys } } })

function fileWith(text: string): string {
  const file = newPath('connector')
  writeFileSync(file, text)
  return file
}

test.each([
  ['connector.class=FileStreamSink\ntopics=orders\ntasks.max=2\n'],
  [JSON.stringify({ ...SINK, 'tasks.max': 2 })],
  [JSON.stringify({ name: 'out', config: { ...SINK, 'tasks.max': '2' } })],
])('a connector can be in a file: %j', async (text) => {
  const wanted = await workersWith({ connectors: { out: fileWith(text) } })
  expect(wanted?.connectors).toMatchObject({ out: { ...SINK, 'tasks.max': '2' } })
})

test.each([
  [sinkWith({ 'connector.class': 'Nope' }), /connectors\.out: .*Nope/],
  [sinkWith({ 'tasks.max': 'many' }), /connectors\.out: .*many.*tasks\.max/],
  [sinkWith({ topics: ['a', 'b'] }), /write a list as a,b/],
  [sinkWith({ name: 'other' }), /is other, but the connector is listed as out/],
  [sinkWith({ file: '/srv/out.txt' }), /is not in \/var\/lib\/brokerkit-connect/],
  [sinkWith({ file: '${env:HOME}' }), /cannot resolve this reference/],
  [sinkWith({ topics: '', 'topics.regex': '.*' }), /connect: \{ read:/],
  [sinkWith({ 'value.converter': 'AvroConverter' }), /needs a schema registry.*schemas: true/],
  [{ connectors: { 'a/b': SINK } }, /at most 100 letters/],
  [{ connectors: { out: 'absent.json' } }, /absent\.json cannot be read \(ENOENT\)/],
  [{ connect: { settings: { 'group.id': 'mine' } } }, /provisioning sets this key/],
  [{ connect: { settings: { 'value.converter': 'Nope' } } }, /connect\.settings: .*Nope/],
  [{ connect: { port: 9405 } }, /9405 is for traffic between the consoles/],
  [{ connect: { plugins: 'absent' } }, /connect\.plugins: ENOENT/],
  [{ connectors: {}, users: { 'brokerkit-connect': {} } }, /logs in with this name/],
  [{ connectors: {}, users: { ann: { streams: ['brokerkit'] } } }, /would cover the workers/],
])('%j is refused', async (keys, message) => {
  await expect(workersWith(keys)).rejects.toThrow(message)
})

test('with schemas: true, a converter needs no URL', async () => {
  const wanted = await workersWith({ ...sinkWith({ 'value.converter': 'AvroConverter' }), schemas: true })
  expect(wanted?.warnings).toEqual([])
})

test.each([
  ['database.password', 'X'],
  ['aws.secret.access.key', 'X'],
  ['connection.url', 'jdbc:postgresql://db/shop?user=a&password=X'],
  ['http.api.url', 'https://ann:X@example.com'],
  ['headers', 'Authorization: Bearer X|Accept: */*'],
])('a secret in %s is refused and not shown, and a reference passes', async (key, value) => {
  const plain = { ...SINK, [key]: value.replace('X', 'hunter2') }
  for (const out of [plain, fileWith(JSON.stringify(plain))])
    await expect(workersWith({ connectors: { out } })).rejects.toThrow(
      /^(?!.*hunter2).*connector-secret NAME/s,
    )
  await workersWith(sinkWith({ [key]: value.replace('X', '${secret:db}') }))
})

test('a damaged file is not quoted', async () => {
  await expect(workersWith({ connectors: { out: fileWith('{"password": hunter2}') } })).rejects.toThrow(
    /^(?!.*hunter2).*is not JSON/s,
  )
})

test('a folder among the plugins is refused, because the hosts would lack it', async () => {
  const plugins = newPath('plugins')
  mkdirSync(path.join(plugins, 'node_modules'), { recursive: true })
  await expect(workersWith({ connect: { plugins } })).rejects.toThrow('has the folder node_modules')
})

test('an unknown key only warns', async () => {
  expect((await workersWith(sinkWith({ flie: 'a' })))?.warnings).toEqual([expect.stringContaining('flie')])
})

test('Latin-1 in a plugin or in the file of a connector is refused, except in a comment', async () => {
  const plugins = newPath('plugins')
  mkdirSync(plugins)
  writeFileSync(path.join(plugins, 'own.js'), '// Jürgen\nexport const colour = "grün"\n', 'latin1')
  await expect(workersWith({ connect: { plugins } })).rejects.toThrow(/Line 2 of .*own\.js is not UTF-8/)
  const out = newPath('connector')
  writeFileSync(out, '# Jürgen\nfile=grün\n', 'latin1')
  await expect(workersWith({ connectors: { out } })).rejects.toThrow(/Line 2 of .*connector is not UTF-8/)
})
