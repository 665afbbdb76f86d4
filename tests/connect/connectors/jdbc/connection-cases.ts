/** Logins, TLS, and servers that fail. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { inspect } from 'node:util'

import { jdbcSource } from '../../../../connect/connectors/jdbc/jdbc-source.ts'
import type { TestLeaf } from '../../../support/certificates.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { sourceContext } from '../../support/contexts.ts'
import { recordsOf, type Scene, TOLERANT } from './scene.ts'

/** The server's certificate is only for 127.0.0.1. */
export function connectionCases(scene: Scene, { ca }: TestLeaf): void {
  const caFile = tempFolder()('ca.pem')

  test('TLS checks what the URL asks for', async () => {
    writeFileSync(caFile, ca)
    const trust = scene.either('sslrootcert=', 'trustCertificateKeyStoreUrl=file:') + caFile
    const open = (parameters: string, host = '127.0.0.1'): Promise<unknown> =>
      scene.sink({ 'connection.url': scene.login(parameters)['connection.url']!.replace('127.0.0.1', host) })
    await open('sslmode=require')
    await open(`sslmode=verify-full&${trust}`)
    await open(`sslMode=VERIFY_CA&${trust}`, 'localhost')
    await expect(open('sslmode=verify-ca')).rejects.toThrow(/certificate.*sslrootcert=FILE.*sslmode=require/)
    await open(`sslmode=verify-full&sslrootcert=${caFile}`)
    await expect(open(`sslMode=VERIFY_IDENTITY&${trust}`, 'localhost')).rejects.toThrow(
      /does not match.*sslmode=verify-ca/,
    )
  })

  test('a refused login does not show the password', async () => {
    const shown = await scene.sink({ 'connection.user': 'nobody' }).then(() => '', inspect)
    expect(shown).toMatch(/Cannot log in.*nobody/)
    expect(shown).not.toContain(scene.server.password)
  })

  test('a server that never answers ends in a timeout, and does not delay a stop', async () => {
    const silent = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1')
    scene.atEnd(() => once(silent.close(), 'close'))
    await once(silent, 'listening')
    const { port } = silent.address() as AddressInfo
    await expect(scene.sink(scene.login(`connectTimeout=${scene.either(1, 100)}`, port))).rejects.toThrow(
      'did not answer',
    )
    const source = scene.source(scene.login('connectTimeout=1000000', port))
    await once(silent, 'connection')
    await source.stop()
  })

  test('an endless result comes in batches, and a killed server fails both connectors', async () => {
    const query = scene.either(
      'SELECT generate_series(1, 9000000000) AS id',
      'SELECT seq FROM seq_1_to_9000000000',
    )
    const context = sourceContext(jdbcSource, {
      ...scene.login(),
      mode: 'bulk',
      query,
      'topic.prefix': 'all',
    })
    const batches = jdbcSource.read(context)[Symbol.asyncIterator]()
    expect((await batches.next()).value).toHaveLength(1000)
    const sink = await scene.sink(TOLERANT)
    await scene.server.kill()
    scene.atEnd(() => scene.server.start())
    await expect(sink.write(recordsOf('any', [{ id: 1 }]))).rejects.toThrow('Cannot find the table')
    expect(sink.rejected()).toEqual([])
    const drain = async (): Promise<void> => {
      while (!(await batches.next()).done);
    }
    await expect(drain()).rejects.toThrow('Cannot read the query')
  })
}
