import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { LocalCluster, readLocalCluster } from '../../../provision/local/local-cluster.ts'
import { destroyLocal } from '../../../provision/local/stop-local.ts'
import { silentProgress } from '../../../provision/operator/progress.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

test('a local cluster is read back as it was saved', async () => {
  const folder = newPath('cluster')
  await LocalCluster.planned(folder, 19092).save()
  const read = await readLocalCluster(folder)
  expect(read?.bootstrap).toEqual(['127.0.0.1:19092', '127.0.0.1:19093', '127.0.0.1:19094'])
})

test('other users of the machine cannot look into the folder', async () => {
  const folder = newPath('shared')
  mkdirSync(folder, { mode: 0o755 })
  await LocalCluster.planned(folder, 19092).save()
  expect(statSync(folder).mode & 0o777).toBe(0o700)
})

test('a missing or empty folder has no cluster', async () => {
  const folder = newPath('empty')
  expect(await readLocalCluster(folder)).toBeUndefined()
  mkdirSync(folder)
  expect(await readLocalCluster(folder)).toBeUndefined()
})

test('a folder with files of others is refused', async () => {
  const folder = newPath('photos')
  mkdirSync(folder)
  writeFileSync(path.join(folder, 'holiday.jpg'), '')
  await expect(readLocalCluster(folder)).rejects.toThrow(/has holiday.jpg but no cluster.json.*--folder/s)
  expect(readdirSync(folder)).toEqual(['holiday.jpg'])
})

test.each([
  ['mine.jks', ['certificates', 'users.yaml']],
  ['users-authority.pem', []],
])('with certificates/%s, destroy leaves %j', async (name, left) => {
  const cluster = LocalCluster.planned(newPath('cluster'), 19092)
  await cluster.save()
  mkdirSync(cluster.certificatesFolder)
  writeFileSync(path.join(cluster.certificatesFolder, name), '')
  writeFileSync(cluster.usersFile, '')
  const options = { folder: cluster.folder, progress: silentProgress, confirm: () => Promise.resolve(true) }
  expect(await destroyLocal(options)).toMatchObject({ left })
})

test.each([
  ['{"format": "brokerkit loc', 'is damaged'],
  ['{"format": "other"}', '"format" is not'],
  ['{"format": "brokerkit local cluster, version 1"}', '"brokers" is missing'],
  ['{"format": "brokerkit local cluster, version 1", "brokers": [{"id": 1}]}', 'without id and port'],
])('a damaged cluster.json is refused by its path: %s', async (content, reason) => {
  const folder = newPath('spoilt')
  mkdirSync(folder)
  writeFileSync(path.join(folder, 'cluster.json'), content)
  await expect(readLocalCluster(folder)).rejects.toThrow(reason)
  await expect(readLocalCluster(folder)).rejects.toThrow(path.join(folder, 'cluster.json'))
})
