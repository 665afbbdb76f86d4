/** Everything that is on during the journey. A new service joins with one more entry. */
import path from 'node:path'

import { EARLIEST_LOCAL } from '../../../client/admin/offsets.ts'
import { ListOffsets } from '../../../common/protocol/apis/list-offsets.ts'
import { getVersions } from '../../../console/api/cluster.ts'
import { logIn } from '../../../console/api/session.ts'
import { HOME, LOG_FOLDER } from '../../../provision/commands/host-layout.ts'
import { COUNTER, countsOf, pluginFolder } from '../../support/hosts-connect.ts'
import { PageVisitor } from '../../support/hosts-console.ts'
import { STAND_IN } from '../../support/hosts-instance-services.ts'
import type { Login } from '../../support/ledger.ts'
import { TOPIC } from '../../support/use-hosts.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { WireClient } from '../../support/wire-client.ts'
import type { Keys } from './operator.ts'
import type { World } from './world.ts'
import { CANARY_TOPIC } from '../../../common/canary.ts'
import type { ClientSettings } from '../../../provision/users/connect.ts'
import { SchemaRegistry } from '../../../schemas/serdes/registry-client.ts'

export const PATIENCE_MS = 240_000

export interface Clients {
  readonly login: Login
  /** These two have logged in as the users admin and shop. */
  readonly admin: WireClient
  readonly shop: WireClient
}

export interface Feature {
  readonly keys: Keys
  /** Its unit must be active on each node. */
  readonly unit?: string
  /** Runs before the feature is applied. */
  prepare?(world: World): Promise<unknown>
  /** Runs once the earlier release has provisioned the cluster. */
  start?(world: World): Promise<unknown>
  /** Runs after each stage. */
  check(world: World, clients: Clients): Promise<void>
}

const tiered: string[] = []
const schemas = new Map<number, string>()

export const FEATURES: Readonly<Record<string, Feature>> = {
  users: {
    keys: { users: { admin: { admin: true }, shop: { write: [TOPIC], read: ['clicks'] } } },
    prepare: ({ operator }) => operator.run('secrets add ann'),
    async check(_, { shop }) {
      expect(await shop.produce('clicks', 0, ['forbidden'])).toBe('TOPIC_AUTHORIZATION_FAILED')
    },
  },

  'a synced topic with a key': {
    keys: {
      [`topics/${TOPIC}`]: { partitions: 1, settings: { 'encryption.key': 'main' } },
    },
    async check({ trial }) {
      const readable = `grep -hc 'record [0-9]' ${LOG_FOLDER}/${TOPIC}-0/*.log | sort -u`
      const counts = await Promise.all(trial.nodes.map((id) => trial.onHost(id, readable)))
      expect(counts.join('')).toMatch(/^0{3,}$/)
    },
  },

  'a tiered topic with a key in KMS': {
    keys: {
      bucket: { interval: '2s' },
      'topics/clicks': {
        partitions: 1,
        settings: {
          'remote.storage.enable': true,
          'local.retention.ms': 1,
          'encryption.key': 'aws-kms:alias/clicks',
        },
      },
      'broker/settings/encryption.aws.url': STAND_IN,
      'broker/settings/log.initial.task.delay.ms': 0,
      'broker/settings/log.retention.check.interval.ms': 1000,
    },
    unit: 'aws-login.timer',
    async check(_, { admin, shop }) {
      tiered.push(`click ${tiered.length}`)
      await admin.write('clicks', 0, tiered.slice(-1))
      const topics = [{ name: 'clicks', partitions: [{ partitionIndex: 0, timestamp: EARLIEST_LOCAL }] }]
      const hasLeft = async (): Promise<boolean> => {
        const leader = await admin.leaderAddress('clicks', 0)
        const found = await admin.send(leader, ListOffsets, 8, { replicaId: -1, topics })
        return found.topics[0]!.partitions[0]!.offset === tiered.length
      }
      await waitUntil(hasLeft, "the record has left the leader's disk", PATIENCE_MS)
      expect(await shop.readAll('clicks', 0)).toEqual(tiered)
    },
  },

  page: {
    keys: { ui: { listen: 'node:8443', accounts: { admin: 'operator' } } },
    unit: 'console',
    async check({ trial }, { login: { user, password } }) {
      for (const id of trial.nodes) {
        const visitor = new PageVisitor(`https://${trial.host(id).address}:8443/`)
        const logsIn = (): Promise<boolean> =>
          visitor.call(logIn, { user, password }).then(Boolean, () => false)
        await waitUntil(logsIn, `${user} logs in to the page of node ${id}`, PATIENCE_MS)
        await visitor.waitForNodes(...trial.nodes)
      }
    },
  },

  versions: {
    keys: {},
    async check({ trial }, { login: { user, password } }) {
      const manifest = await trial.onHost(1, `cat ${HOME}/current/package.json`)
      const { version } = JSON.parse(manifest) as { version: string }
      const visitor = new PageVisitor(`https://${trial.host(1).address}:8443/`)
      expect(await visitor.call(logIn, { user, password })).toMatchObject({ version })
      const showsAll = async (): Promise<boolean> => {
        const shown = await visitor.call(getVersions, {})
        return trial.nodes.every((id) => shown[id] === version)
      }
      await waitUntil(showsAll, 'the web UI has the version of each node', PATIENCE_MS)
    },
  },

  canary: {
    keys: {},
    async check({ trial }, { admin }) {
      const hasRecords = async (_id: number, index: number): Promise<boolean> =>
        (await admin.readAll(CANARY_TOPIC, index)).length > 0
      const allHaveWritten = async (): Promise<boolean> =>
        (await admin.partitions(CANARY_TOPIC)).length >= trial.nodes.length &&
        (await Promise.all(trial.nodes.map(hasRecords))).every(Boolean)
      await waitUntil(
        () => allHaveWritten().catch(() => false),
        "each node's canary has written",
        PATIENCE_MS,
      )
    },
  },

  alerts: {
    keys: { alerts: { channels: { ops: { kind: 'webhook', secret: 'hook' } } } },
    prepare: ({ operator, receiver }) => operator.run('alert-secret hook', receiver.url),
    async check({ operator, receiver, trial }) {
      const before = receiver.received.length
      await operator.run('alert-test')
      expect(receiver.received.length).toBeGreaterThanOrEqual(before + trial.nodes.length)
    },
  },

  schemas: {
    keys: { schemas: true },
    unit: 'schemas',
    async check({ operator, trial }, { login }) {
      const { schemaRegistry } = await operator.json<ClientSettings>('connect admin')
      expect(schemaRegistry!.urls).toHaveLength(trial.nodes.length)
      const tls = { ca: schemaRegistry!.authority! }
      const registries = schemaRegistry!.urls.map(
        (urls) => new SchemaRegistry({ urls, login, tls, timeoutMs: PATIENCE_MS }),
      )
      const schema = JSON.stringify({ type: 'fixed', name: 'Stage', size: schemas.size + 1 })
      const { id } = (await registries[0]!.request('POST', `/subjects/stage-${schemas.size}/versions`, {
        schema,
      })) as { id: number }
      expect(schemas.has(id)).toBe(false)
      schemas.set(id, schema)
      for (const registry of registries)
        for (const [known, text] of schemas)
          expect(await registry.request('GET', `/schemas/ids/${known}`)).toEqual({ schema: text })
      expect((await operator.run('schemas list')).stdout).toContain(`version 1, id ${id}, AVRO`)
    },
  },

  connector: {
    keys: {
      connect: {
        plugins: 'plugins',
        settings: { 'offset.storage.partitions': 2, 'offset.flush.interval.ms': 1000 },
      },
      connectors: { counter: COUNTER },
      'broker/settings/offsets.topic.num.partitions': 3,
    },
    unit: 'connect',
    prepare({ operator }) {
      pluginFolder(path.join(operator.folder, 'plugins'))
      return operator.run('connector-secret word', 'sesame')
    },
    async check({ trial }, { admin }) {
      // After a crash, a source may repeat records.
      const counted = async (): Promise<string[]> => [...new Set(await countsOf({ trial, client: admin }))]
      const { length } = await counted()
      await waitUntil(async () => (await counted()).length > length, 'the source counts on', PATIENCE_MS)
      const counts = await counted()
      expect(counts).toEqual(counts.map((_, index) => `${index} sesame`))
    },
  },
}

/** Writes the features into cluster.yaml, and gives them their secrets. */
export async function turnOn(world: World, features: readonly Feature[]): Promise<void> {
  for (const { keys } of features) world.operator.edit(keys)
  for (const feature of features) await feature.prepare?.(world)
}
