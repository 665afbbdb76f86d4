/** Downloads a topic, in a process of its own so that its memory can be measured. It reads a `Download`, and prints a `DownloadRound`. */
import { createWriteStream, mkdirSync, readFileSync, rmSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'

import { segmentKey } from '../../broker/bucket/layout.ts'
import { bytesOf, type Manifest } from '../../broker/bucket/manifest.ts'
import { downloadReplica } from '../../broker/bucket/restore/download.ts'
import { DOWNLOADS_AT_ONCE } from '../../broker/bucket/restore/survey.ts'
import { openBucket } from '../../broker/bucket/s3.ts'
import { loadConfig } from '../../broker/config/config.ts'
import { nodeFiles } from '../../broker/storage/files.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { cpuSeconds, peakResidentBytes } from '../process-usage.ts'

export interface Download {
  readonly way: 'plain' | 'restore'
  readonly propertiesFile: string
  readonly manifests: readonly Manifest[]
  /** It is made, and removed. */
  readonly folder: string
}

export type DownloadRound = Record<'rate' | 'cpu' | 'megabytes', number>

type Way = (manifest: Manifest) => Promise<void>

const { way, propertiesFile, manifests, folder } = (await json(process.stdin)) as Download
const config = loadConfig(readFileSync(propertiesFile, 'utf8'))

function restore(): Way {
  const options = {
    store: openBucket(config)!,
    config,
    logDirectory: folder,
    files: nodeFiles,
    clock: systemClock,
  }
  return async (manifest) => void (await downloadReplica({ ...options, manifest }))
}

/** With AWS's library, so that a slow client of ours would not slow down both sides. */
async function plain(): Promise<Way> {
  const { clientFor } = await import('../../tests/support/seaweedfs.ts')
  const { origin, pathname } = new URL(config.get('bucket.url')!)
  const [, bucket, prefix] = pathname.split('/')
  const client = clientFor(origin)
  return async (manifest) => {
    for (const { name, baseOffset } of manifest.segments) {
      const { Body } = await client.getObject({
        Bucket: bucket,
        Key: `${prefix}/${segmentKey(manifest, name, '.log')}`,
      })
      const file = `${folder}/${manifest.partition}-${baseOffset}`
      await pipeline(Body as Readable, createWriteStream(file, { flush: true, highWaterMark: 2 ** 22 }))
    }
  }
}

const download = way === 'plain' ? await plain() : restore()
const bytes = bytesOf(manifests.flatMap(({ segments }) => segments))
mkdirSync(folder)
const before = { ms: performance.now(), cpu: cpuSeconds(process.pid) }
await atOnce(DOWNLOADS_AT_ONCE, manifests, download)
const round: DownloadRound = {
  rate: bytes / 1000 / (performance.now() - before.ms),
  cpu: (cpuSeconds(process.pid) - before.cpu) / (bytes / 1e9),
  megabytes: peakResidentBytes(process.pid) / 1e6,
}
rmSync(folder, { recursive: true })
console.log(JSON.stringify(round))
