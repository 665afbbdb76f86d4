import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import path from 'node:path'

import { LocalCluster } from '../../../provision/local/local-cluster.ts'
import { checkOpenFiles, preflight } from '../../../provision/local/preflight.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

test('a taken port is reported with the process that has it', async () => {
  const server = createServer()
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const cluster = new LocalCluster(newPath('taken'), [{ id: 1, port }])
  try {
    await expect(preflight(cluster, cluster.brokers)).rejects.toThrow(
      new RegExp(
        `port ${port} is taken by process ${process.pid} \\(.*\\): stop it, or choose other ports with --port`,
      ),
    )
    await expect(preflight(cluster, [])).resolves.toBeDefined()
  } finally {
    server.close()
  }
})

test('a port of an outgoing connection is blamed on no process, also after its end', async () => {
  const server = createServer((socket) => socket.resume()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  await once(socket, 'connect')
  const cluster = new LocalCluster(newPath('waits'), [{ id: 1, port: socket.localPort! }])
  const refusal = (): Promise<unknown> => preflight(cluster, cluster.brokers).catch(String)
  const whileOpen = await refusal()
  await once(socket.end(), 'close')
  server.close()
  const advice = /taken by an outgoing connection.*: try again in a minute, or choose other ports/
  expect([whileOpen, await refusal()]).toEqual([expect.stringMatching(advice), expect.stringMatching(advice)])
})

test('a cluster with a bucket and without metadata gets the command that restores it', async () => {
  const bucket = { url: 'http://127.0.0.1:1/backups/local', loginFile: '/my login' }
  const cluster = new LocalCluster(newPath('half'), [{ id: 1, port: 1 }], undefined, undefined, bucket)
  const { logs } = cluster.files(cluster.brokers[0]!)
  mkdirSync(`${logs}/restoring`, { recursive: true })
  writeFileSync(`${logs}/meta.properties`, 'cluster.id=abc\n')
  await expect(preflight(cluster, [])).rejects.toThrow(
    `restore --from-bucket --bucket ${bucket.url} --bucket-login '/my login'`,
  )
  writeFileSync(`${logs}/restoring/cluster.json`, '{}')
  await expect(preflight(cluster, [])).rejects.toThrow('a restore from the bucket is not finished')
})

test('logs without their metadata file are refused', async () => {
  const cluster = new LocalCluster(newPath('lost'), [{ id: 1, port: 1 }])
  const { logs } = cluster.files(cluster.brokers[0]!)
  mkdirSync(logs, { recursive: true })
  writeFileSync(path.join(logs, 'meta.properties'), 'cluster.id=abc\n')
  await expect(preflight(cluster, [])).rejects.toThrow(
    `${cluster.metadataFile} is missing, but broker 1 has data in ${logs}`,
  )
  writeFileSync(cluster.metadataFile, '')
  await expect(preflight(cluster, [])).resolves.toBeDefined()
})

test('a low limit on open files is reported', () => {
  expect(checkOpenFiles(Infinity)).toBeUndefined()
  expect(checkOpenFiles(1024)).toMatch('only 1024 files')
})
