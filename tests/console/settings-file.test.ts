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

test('three fields are enough, and unknown fields of a newer kit do no harm', () => {
  const file = fileWith('console.json', { ...LEAST, newer: 1, web: { path: 'kafka' } })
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
    /name must .* web.accounts must .* web.anonymous must .* web.allowChanges must/,
  )
})

test.each([
  ['{"key": hunter2}', /secrets.json is not JSON\.$/],
  ['{"key": "hunter2"}', /key must be a random text of at least 16 characters\.$/],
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
