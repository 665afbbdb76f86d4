/** Opens copies of the samples in tests/fixtures/releases. */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { parseProperties } from '../../../common/properties/properties-file.ts'
import { RELEASES } from '../../support/former-release.ts'
import { isInLane } from '../../support/slow-test.ts'
import { WireClient } from '../../support/wire-client.ts'
import { unpack } from './archive.ts'
import { goBackTo } from './clock.ts'
import type { SecureView } from './fill-secure.ts'
import type { Remembered } from './fill.ts'
import { goOn } from './go-on.ts'
import { viewOf, type View } from './view.ts'

export const FOLDER = path.resolve(import.meta.dirname, '../../fixtures/releases')

/** The releases that have this sample. A release lacks the samples of later features. A lane opens only the oldest and the newest. */
export function releasesWith(sample: string): string[] {
  const all = RELEASES.filter((release) => existsSync(path.join(FOLDER, release, `${sample}.json`)))
  return isInLane ? all.toSpliced(1, all.length - 2) : all
}

export interface Sample {
  readonly remembered: Remembered
  /** What clients saw when the sample was recorded. */
  readonly view: View
  /** The port of the first broker. Only samples of a local cluster have it. */
  readonly port: number
}

export interface SecureSample {
  readonly view: SecureView
  /** The port of the first broker. Only samples of a local cluster have it. */
  readonly port: number
}

export function openSample(release: string, name: string, folder: string): Sample {
  return unpackSample(release, name, folder) as Sample
}

export function openSecureSample(release: string, name: string, folder: string): SecureSample {
  return unpackSample(release, `secure-${name}`, folder) as SecureSample
}

/** Unpacks a sample into `folder`, and sets the clock back to the time of its recording. */
export function unpackSample(release: string, name: string, folder: string): object {
  const file = path.join(FOLDER, release, name)
  unpack(`${file}.tar.br`, folder)
  const sample = JSON.parse(readFileSync(`${file}.json`, 'utf8')) as { takenAtMs: number }
  goBackTo(sample.takenAtMs)
  return sample
}

const PLACES: ReadonlySet<string> = new Set(['listeners', 'log.dirs', 'quorum.connect'])

/** The settings with which a broker was started, without its addresses and folders. */
export function settingsIn(folder: string): Record<string, string> {
  const settings = parseProperties(readFileSync(path.join(folder, 'server.properties'), 'utf8'))
  return Object.fromEntries([...settings].filter(([key]) => !PLACES.has(key)))
}

/** `start` starts the stored brokers and returns their addresses. `stop` stops them. */
export interface Opened {
  readonly start: () => Promise<readonly string[]>
  readonly stop: () => Promise<unknown>
}

/** Expects that clients see all data of the sample and can continue with it. Returns what they see afterwards. */
export async function expectWhole({ view, remembered }: Sample, opened: Opened): Promise<View> {
  const later = await use(opened, async (client) => {
    expect(await viewOf(client)).toEqual(view)
    await goOn(client, remembered)
    return viewOf(client)
  })
  for (const [topic, { partitions }] of Object.entries(view.topics)) {
    for (const [index, { batches = [] }] of partitions.entries()) {
      const now = later.topics[topic]!.partitions[index]!.batches ?? []
      expect(now.slice(0, batches.length)).toEqual(batches)
    }
  }
  return later
}

export async function use<T>({ start, stop }: Opened, work: (client: WireClient) => Promise<T>): Promise<T> {
  const client = new WireClient(await start())
  try {
    return await work(client)
  } finally {
    await client.close()
    await stop()
  }
}
