/**
 * Systemd hosts with a cluster, a client and a ledger, for the tests of a file. They exist only while the
 * tests run.
 */
import { jest } from '@jest/globals'

import { etcd, type EtcdProgram } from '../setup/etcd.ts'
import { hostsImage, type HostsImage } from '../setup/hosts-image.ts'
import { keptCluster } from './kept-cluster.ts'
import { Ledger, type Login } from './ledger.ts'
import { expectTargetsUntouched, plantLinks } from './planted-links.ts'
import { ProvisionedHosts, SECURE } from './provisioned-hosts.ts'
import { both } from './requires.ts'
import type { HostsOptions } from './systemd-hosts.ts'
import { WireClient } from './wire-client.ts'

/** Limits each test, and the work before and after the tests, in case something hangs. */
const TIMEOUT_MS = 900_000

/** The ledger's topic. */
export const TOPIC = 'ledger'

/** The prerequisites of hosts with a cluster. */
export const hostsWithEtcd = both(hostsImage, etcd)

export interface HostsUse extends HostsOptions {
  /** The nodes that the cluster begins with. Default: all hosts. */
  readonly nodes?: readonly number[]
  /** The options of the ledger's topic. Default: one partition with three replicas. */
  readonly topic?: Parameters<WireClient['createTopic']>[1]
  /** The number of records to write before the tests. */
  readonly records?: number
  /** Leaves the hosts as they are. One test provisions them, and another test then calls `openLedger`. */
  readonly bare?: true
  /** The cluster requires security, and `client` and `ledger` log in as its first user. */
  readonly secure?: true
}

export interface UsedHosts {
  /** Valid only inside tests. */
  readonly trial: ProvisionedHosts
  readonly client: WireClient
  readonly ledger: Ledger
  /** Creates the ledger's topic, opens the ledger, and plants links (planted-links.ts). Only for bare hosts. */
  openLedger(): Promise<void>
}

export function clientOf(bootstrap: readonly string[], { user, password, authority }: Login): WireClient {
  return WireClient.secure(bootstrap, {
    tls: { ca: authority },
    login: { mechanism: 'SCRAM-SHA-512', user, password },
  })
}

/** To be called where tests are declared. The result is valid while they run. */
export function useHosts(
  [image, program]: readonly [HostsImage, EtcdProgram],
  use: HostsUse = {},
): UsedHosts {
  let trial: ProvisionedHosts
  let client: WireClient
  let ledger: Ledger
  jest.setTimeout(TIMEOUT_MS)

  async function openLedger(): Promise<void> {
    const login = use.secure && (await trial.firstUser())
    if (login !== undefined) client = clientOf(trial.bootstrap, login)
    await client.createTopic(TOPIC, use.topic)
    await client.waitForIsr(TOPIC, 3)
    ledger = await Ledger.open(trial.bootstrap, TOPIC, 0, login)
    await plantLinks(trial)
  }

  beforeAll(async () => {
    const kept = use.bare === true ? undefined : await keptCluster(image, program, use.secure)
    trial = await ProvisionedHosts.start(image, program.path, { ...use, ...(kept && { kept }) })
    if (use.nodes !== undefined) trial.nodes = use.nodes
    if (use.secure === true) trial.keys = SECURE
    else client = new WireClient(trial.bootstrap)
    if (use.bare === true) return
    await trial.waitUntilHealthy()
    await openLedger()
    await ledger.write(use.records ?? 0)
  }, TIMEOUT_MS)

  afterAll(async () => {
    await ledger?.close()
    await client?.close()
    try {
      if (ledger !== undefined) await expectTargetsUntouched(trial)
    } finally {
      await trial?.stop()
    }
  }, TIMEOUT_MS)

  return {
    get trial() {
      return trial
    },
    get client() {
      return client
    },
    get ledger() {
      return ledger
    },
    openLedger,
  }
}
