/** Opens the quorum with the settings of a broker's server.properties, for programs that run on a host. */

import { type Config, loadConfig } from '../../broker/config/config.ts'
import { openStore } from '../../broker/metadata/open-store.ts'
import { quorumCertificates } from '../../broker/metadata/quorum-certificates.ts'
import type { Entry, MetadataStore } from '../../broker/metadata/store.ts'
import { parsePropertyLines } from '../../common/properties/properties-file.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { silentLogger } from '../../common/runtime/logger.ts'
import { readText } from '../../common/runtime/text-file.ts'

const TIMEOUT_MS = 15_000

export interface OpenQuorum {
  readonly store: MetadataStore
  readonly revision: number
  /** All keys, at that revision. */
  readonly entries: readonly Entry[]
}

export function readConfig(propertiesFile: string): Config {
  return loadConfig(readText(propertiesFile, parsePropertyLines), { file: propertiesFile })
}

/** Calls `work` with all keys of the quorum. Rejects with StoreUnavailableError if no majority answers. */
export async function withQuorum<T>(config: Config, work: (quorum: OpenQuorum) => Promise<T>): Promise<T> {
  const store = openStore(config.get('quorum.connect') ?? '', {
    clock: systemClock,
    logger: silentLogger,
    certificates: quorumCertificates(config, silentLogger),
  })
  return withStore(store, work)
}

/** Like `withQuorum`, with a store that is not open yet. */
export async function withStore<T>(
  store: MetadataStore,
  work: (quorum: OpenQuorum) => Promise<T>,
): Promise<T> {
  try {
    let tree: Pick<OpenQuorum, 'revision' | 'entries'> | undefined
    await store.open(({ revision, changes }) => {
      tree ??= { revision, entries: changes.flatMap(({ entry }) => entry ?? []) }
    }, TIMEOUT_MS)
    if (tree === undefined) throw new Error('the quorum did not send its data')
    return await work({ store, ...tree })
  } finally {
    await store.close()
  }
}

/**
 * Prints a program's result as one line of JSON on stdout. On an error, prints the reason on stderr and sets the exit code 1.
 */
export async function printOutcome(outcome: () => Promise<object> | object): Promise<void> {
  try {
    process.stdout.write(`${JSON.stringify(await outcome())}\n`)
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`)
    process.exitCode = 1
  }
}
