/**
 * Finds the missing master keys that forbid a restart. A broker that stops loses the data keys in its memory, and its partitions
 * go to brokers that may never have had them.
 */
import { isDeepStrictEqual } from 'node:util'

import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { Entry } from '../../broker/metadata/store.ts'
import { keyFilesOn, keyLacks, needsKeys, type KeyLack } from '../cluster/topic-keys.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import type { PlannedHost } from './services.ts'
import { startedSettings, unitState } from './unit-states.ts'

/** `host` is the one that is about to be restarted or stopped. */
export async function lacksInTheWay(
  hosts: readonly PlannedHost[],
  host: PlannedHost,
  { image, entries }: { readonly image: MetadataImage; readonly entries: readonly Entry[] },
  request: 'restarted' | 'stopped',
): Promise<KeyLack[]> {
  if (!needsKeys(image, entries)) return []
  const holders = await Promise.all(
    hosts.map(async (one) => ({ id: one.inventory.id, keyFiles: await keyFilesOn(one) })),
  )
  const lacks = keyLacks(image, entries, holders)
  // To stop a node that lacks a key gives its partitions to the others.
  if (request === 'stopped') return lacks.filter(({ node }) => node !== host.inventory.id)
  const lacking = hosts.filter(({ inventory }) => lacks.some(({ node }) => node === inventory.id))
  const fixed = await Promise.all(
    lacking.map(async (one) => ((await getsOtherSettings(one)) ? one.inventory.id : undefined)),
  )
  return lacks.filter(({ node }) => !fixed.includes(node))
}

/**
 * Whether a restart changes how the broker reaches its keys. That may be the fix, such as a new token. If it is not, the first
 * node that restarts still lacks the key, and stops the run.
 */
async function getsOtherSettings(host: PlannedHost): Promise<boolean> {
  const started = startedSettings(await unitState(host, BROKER_UNIT))
  const aboutKeys = (settings: ReadonlyMap<string, string>): Map<string, string> =>
    new Map([...settings].filter(([key]) => /^encryption\.(keys|vault|aws)\./.test(key)))
  return started !== undefined && !isDeepStrictEqual(aboutKeys(started), aboutKeys(host.plan.settings))
}
