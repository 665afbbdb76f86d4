/** `npm run provision` starts a cluster that an earlier release made on one machine, with all of its data. */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { freePorts } from '../support/free-ports.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { WireClient } from '../support/wire-client.ts'
import { makeTimeless } from './stored/certificates.ts'
import { SECRET } from './stored/fill-secure.ts'
import { expectSecure, readableLogsIn } from './stored/go-on-secure.ts'
import { expectWhole, openSample, openSecureSample, releasesWith } from './stored/samples.ts'

const MAIN = path.resolve(import.meta.dirname, '../../provision/main.ts')
/** The folder in which the cluster was made. Its files contain this path. */
const MADE_IN = '/tmp/brokerkit-sample'
const LOCAL = '.brokerkit/local'
/** Clients with a certificate connect this far above a broker's first port. */
const MTLS_OFFSET = 200
/** `provision` adds this ACL where it is missing, so that no OAuth token can name the certificate's user. */
const RESERVATION = '4 3 kafka-cluster OAuth:sensor * 2 2'
const TIMEOUT_MS = 300_000
const newPath = tempFolder()

/** Writes the new folder into the cluster's files, and adds `shift` to each port. */
function moveTo(place: string, shift: number): void {
  for (const name of ['cluster.json', ...[1, 2, 3].map((id) => `broker${id}/server.properties`)]) {
    const file = path.join(place, LOCAL, name)
    const text = readFileSync(file, 'utf8')
      .replaceAll(/(?<=127\.0\.0\.1:|"port": )\d+/g, (port) => String(Number(port) + shift))
      .replaceAll(MADE_IN, () => place)
    writeFileSync(file, text)
  }
}

async function provision(place: string, ...words: readonly string[]): Promise<void> {
  await execa(process.execPath, [MAIN, '--local', '--folder', path.join(place, LOCAL), ...words], {
    stdin: 'ignore',
  })
}

test.each(releasesWith('local-cluster'))(
  'npm run provision starts a local cluster of release %s with all its data',
  async (release) => {
    const place = newPath('cluster')
    const sample = openSample(release, 'local-cluster', place)
    const first = await freePorts(3)
    moveTo(place, first - sample.port)
    const later = await expectWhole(sample, {
      async start() {
        await provision(place)
        return [0, 1, 2].map((index) => `127.0.0.1:${first + index}`)
      },
      stop: () => provision(place, 'stop'),
    })
    expect(later.clusterId).toBe(sample.view.clusterId)
  },
  TIMEOUT_MS,
)

test.each(releasesWith('secure-local-cluster'))(
  'npm run provision starts a secure local cluster of release %s with its users, keys and extra brokers',
  async (release) => {
    const place = newPath('secure')
    const sample = openSecureSample(release, 'local-cluster', place)
    await makeTimeless(place)
    const first = await freePorts(MTLS_OFFSET + 3, 2)
    moveTo(place, first - sample.port)
    const ca = readFileSync(path.join(place, LOCAL, 'certificates/ca.pem'))
    const own = readFileSync(path.join(place, 'sensor.pem'))
    const sensor = WireClient.secure([`127.0.0.1:${first + MTLS_OFFSET}`], {
      tls: { ca, key: own, cert: own },
    })
    try {
      await provision(place)
      const acls = [...new Set([...sample.view.acls, RESERVATION])].toSorted()
      await expectSecure({ ...sample, view: { ...sample.view, acls } }, place, `127.0.0.1:${first}`, { ca })
      expect(readableLogsIn(place)).toEqual([])
      expect(await sensor.readAll('sealed', 0)).toContain(SECRET)
      expect(await sensor.produce('sealed', 0, [SECRET])).toBe('TOPIC_AUTHORIZATION_FAILED')
    } finally {
      await sensor.close()
      await provision(place, 'stop')
    }
  },
  TIMEOUT_MS,
)
