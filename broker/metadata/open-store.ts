/** Chooses the driver for the metadata store from `quorum.connect`. */
import type { CertificateFiles } from '../../common/runtime/certificate-files.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { EmbeddedStore } from './drivers/embedded.ts'
import { EtcdStore } from './drivers/etcd.ts'
import type { MetadataStore } from './store.ts'

export interface OpenStoreOptions {
  readonly clock: Clock
  readonly logger: Logger
  /** With certificates, connections to etcd use TLS. */
  readonly certificates?: CertificateFiles | undefined
}

/**
 * `quorumConnect` is `embedded:/path/to/metadata.db`, or ZooKeeper's syntax for etcd: `host:port,host:port/chroot`.
 * Throws if it is neither. The store is not opened yet.
 */
export function openStore(quorumConnect: string, options: OpenStoreOptions): MetadataStore {
  const logger = options.logger.child({ part: 'quorum' })
  const file = /^embedded:(.+)$/.exec(quorumConnect.trim())?.[1]
  if (file !== undefined) return new EmbeddedStore({ ...options, logger, file })
  return new EtcdStore({ ...options, logger, ...parseQuorumConnect(quorumConnect) })
}

/** Top folders of a tree in which brokers create keys of any name. */
const TREE_ROOTS = ['brokers', 'config', 'store_clients']

/** Splits "host:port,host:port/chroot" into its parts. IPv6 addresses need brackets. Throws if the text is invalid. */
export function parseQuorumConnect(text: string): { members: string[]; chroot: string } {
  const slash = text.indexOf('/')
  const hosts = slash < 0 ? text : text.slice(0, slash)
  const chroot = slash < 0 ? '' : text.slice(slash).trimEnd().replace(/\/$/, '')
  const members = hosts.split(',').map((member) => member.trim())
  const problem = problemOf(members) ?? problemOfChroot(chroot)
  if (problem !== undefined)
    throw new Error(
      `quorum.connect=${text}: ${problem}. Expected host:port,host:port,host:port with an optional /chroot after the ` +
        'last one, or embedded:/path/to/metadata.db',
    )
  return { members, chroot }
}

function problemOf(members: readonly string[]): string | undefined {
  const wrong = members.find((member) => {
    const port = /^(?:\[[0-9a-fA-F:.]+\]|[^\s:[\]]+):(\d{1,5})$/.exec(member)?.[1]
    return port === undefined || Number(port) < 1 || Number(port) > 65_535
  })
  if (wrong !== undefined) return `"${wrong}" is wrong`
  const twice = members.find((member, at) => members.indexOf(member) !== at)
  return twice === undefined ? undefined : `"${twice}" is listed twice`
}

function problemOfChroot(chroot: string): string | undefined {
  if (!/^(\/[^/\s,:]+)*$/.test(chroot)) return `the chroot "${chroot}" is not valid`
  // With such a chroot, a cluster would keep its keys among those of another cluster above it.
  const taken = chroot.split('/').find((name) => TREE_ROOTS.includes(name))
  return taken === undefined
    ? undefined
    : `the chroot "${chroot}" has "${taken}" in it, which brokers use themselves`
}
