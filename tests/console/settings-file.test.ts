import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { readSettingsFile } from '../../console/settings-file.ts'
import { tempFolder } from '../support/temp-folder.ts'

const newPath = tempFolder()
const LEAST = { name: 'shop', kafka: { 'bootstrap.servers': 'a:1' }, stateFolder: 'state' }

function fileWith(name: string, content: unknown): string {
  const file = path.join(newPath('folder'), name)
  mkdirSync(path.dirname(file))
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
  return file
}

test('three fields are enough', () => {
  const file = fileWith('console.json', { ...LEAST, web: { path: 'kafka' } })
  expect(readSettingsFile(file, {}).settings).toMatchObject({
    stateFolder: path.join(path.dirname(file), 'state'),
    web: { host: '127.0.0.1', path: '/kafka/', allowChanges: false },
  })
})

test("secrets and certificates are among systemd's credentials", () => {
  const folder = path.dirname(fileWith('secrets.json', { key: 'a key that is long enough' }))
  const tls = { certificateFile: 'page.pem', keyFile: '/etc/page.key' }
  const file = fileWith('console.json', { ...LEAST, secretsFile: 'secrets.json', web: { tls } })
  const { settings, secrets } = readSettingsFile(file, { CREDENTIALS_DIRECTORY: folder })
  expect(secrets.key).toBe('a key that is long enough')
  expect(settings.web.tls).toEqual({ ...tls, certificateFile: path.join(folder, 'page.pem') })
})

test('an error names each wrong field', () => {
  const file = fileWith('console.json', {
    ...LEAST,
    name: 1,
    web: { anonymous: 'admin', allowChanges: 'false', accounts: [null] },
  })
  expect(() => readSettingsFile(file, {})).toThrow(
    /name must .* web.accounts\[0\] must .* web.anonymous must .* web.allowChanges must/,
  )
})

const rule = (name: string, settings: unknown) => ({ alerts: { rules: { [name]: settings } } })
const channel = (kind: string) => ({ alerts: { channels: { ops: { kind, secret: 'ops' } } } })

test.each([
  [{ visitorsLogin: true }, 'visitorsLogin is not a setting. Did you mean visitorsLogIn?'],
  [{ web: { export: false } }, 'web.export is not a setting. Did you mean allowExport?'],
  [{ web: 'viewer' }, 'web must be an object.'],
  [{ web: { names: ['ui:8080'] } }, 'web.names[0] must be a name'],
  [
    { web: { accounts: ['administrator', 'viewer'].map((role) => ({ name: 'ann', role })) } },
    'has ann 2 times',
  ],
  [{ nodes: [{ id: 1, address: 'a' }] }, 'nodes[0].brokers is missing. It must be a list.'],
  [{ kafka: {} }, 'kafka.bootstrap.servers is missing.'],
  [rule('a/0', { except: [1] }), 'alerts.rules.a/0.except[0] must be a string.'],
  [{ constructor: 1 }, 'constructor is not a setting. Write one of: name,'],
  [rule('group-still', { except: 'nightly-*' }), 'alerts.rules.group-still.except must be a list.'],
  [rule('group-still', { enabled: 'false' }), 'enabled must be true or false.'],
  [rule('group-still', { after: '10 minutes' }), 'Write a duration with its unit'],
  [rule('group-still', null), 'group-still must be an object.'],
  [rule('group-stil', {}), 'Did you mean group-still?'],
  [channel('Slack'), 'Did you mean slack?'],
  [channel('slack'), 'alerts.channels.ops.secret cannot work.'],
] as [object, string][])('%j is refused', (given, message) => {
  expect(() => readSettingsFile(fileWith('console.json', { ...LEAST, ...given }), {})).toThrow(message)
})

test('on hosts, the keys and rules of a newer kit are only warnings', () => {
  const self = { id: 1, neighbourPort: 1, brokerMetricsUrls: [], plannedFile: 'planned', newer: 1 }
  const file = fileWith('console.json', { ...LEAST, place: 'hosts', self, ...rule('newer', {}) })
  expect(readSettingsFile(file, {}).warnings).toEqual([
    expect.stringContaining('self.newer is not a setting'),
    expect.stringContaining('alerts.rules.newer is not a rule'),
  ])
})

test.each([
  ['{"chanels": {"ops": "hunter2"}}', /chanels is not a setting. Did you mean channels\?$/],
  ['{"kafka": {"a": "{"}, "channels": {"a": "b"}, "kafka": {}}', /has the key "kafka" twice/],
  ['{"key": hunter2}', /secrets.json is not JSON\.$/],
  ['{"key": "hunter2"}', /key must be a random string of at least 16 characters\.$/],
])('the secrets %s are refused, and not quoted', (text, message) => {
  const file = fileWith('console.json', { ...LEAST, secretsFile: fileWith('secrets.json', text) })
  expect(() => readSettingsFile(file, {})).toThrow(message)
})

test('the users and topics of cluster.yaml are read at each use', () => {
  const managedFile = newPath('managed.json')
  const { settings } = readSettingsFile(fileWith('console.json', { ...LEAST, managedFile }), {})
  expect(settings.managedUsers).toEqual([])
  writeFileSync(managedFile, '{"managedUsers":["shop"]}')
  expect([settings.managedUsers, settings.managedTopics]).toEqual([['shop'], []])
})
