/** Random work of an operator on hosts in memory. A plain model of the settings in effect judges each step. */
import { writeFileSync } from 'node:fs'

import { decodeConfigs, encodeConfigs } from '../../../broker/metadata/json-values.ts'
import * as keys from '../../../broker/metadata/keys.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import { parseProperties } from '../../../common/properties/properties-file.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { refuseWeakening } from '../../../provision/apply/risks.ts'
import { readClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../../../provision/commands/host-layout.ts'
import { restartUnit } from '../../../provision/commands/units.ts'
import type { Settings } from '../../../provision/plan/weakening.ts'
import { placeAll, planCluster } from '../../../provision/recovery/bucket/cluster-plan.ts'
import { safeCluster } from '../../../provision/recovery/bucket/safe-cluster.ts'
import { overridesIn, restoredSettings } from '../../../provision/recovery/restored-settings.ts'
import { NODES, provisioned, type ProvisioningTrial } from '../../support/provisioning-trial.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { isSoak, SEED } from '../../support/soak.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const HOUR = 3_600_000
const TOPICS = ['a', 'b']
/** The empty value removes a key. */
const OF_BROKERS = {
  'log.retention.hours': ['1', '720', '-1'],
  'log.retention.ms': ['', '5000', '-1'],
  'log.retention.bytes': ['', '1000', '9000'],
  'log.cleanup.policy': ['', 'compact', 'compact,delete'],
  'log.flush.interval.messages': ['', '50'],
  'log.local.retention.ms': ['', '2000'],
  'min.insync.replicas': ['', '1'],
  'offsets.retention.minutes': ['', '99999'],
}
const OF_TOPICS = {
  'retention.ms': ['', '7000', '-1'],
  'retention.bytes': ['', '500', '-1'],
  'cleanup.policy': ['', 'compact', 'delete'],
  'flush.messages': ['', '1', '50'],
  'min.insync.replicas': ['', '1', '2'],
  'remote.storage.enable': ['', 'true'],
  'local.retention.ms': ['', '1000'],
}
const newPath = tempFolder()

/** The model. A higher number is safer. */
function safety(broker: Settings, topic: Settings): Record<string, number> {
  const value = (key: string, ofBroker = `log.${key}`) => topic.get(key) ?? broker.get(ofBroker)
  const limit = (text: string | number = -1) => (Number(text) < 0 ? Infinity : Number(text))
  const policy = value('cleanup.policy') ?? 'delete'
  const hours = Number(broker.get('log.retention.hours') ?? 168)
  return {
    time: policy.includes('delete') ? limit(value('retention.ms') ?? hours * HOUR) : Infinity,
    bytes: policy.includes('delete') ? limit(value('retention.bytes')) : Infinity,
    oldValues: Number(!policy.includes('compact')),
    synced: Number((value('flush.messages', 'log.flush.interval.messages') ?? '1') === '1'),
    inSync: Number(value('min.insync.replicas', 'min.insync.replicas') ?? 2),
    tiered: topic.has('remote.storage.enable') ? limit(value('local.retention.ms')) : 0,
    offsets: Number(broker.get('offsets.retention.minutes') ?? Infinity),
  }
}

type State = readonly Record<string, number>[]

function lessSafe(before: State, after: State): string[] {
  return before.flatMap((one, at) => Object.keys(one).filter((key) => after[at]![key]! < one[key]!))
}

class Operator {
  readonly topics = new Map<string, Settings>(TOPICS.map((name) => [name, new Map()]))
  readonly backups: KeyValue[][] = []
  /** Each version of `broker.settings`, the latest last. */
  readonly versions: Readonly<Record<string, string>>[] = [{}]
  readonly file = newPath('cluster.yaml')
  readonly trial: ProvisioningTrial
  readonly random: () => number
  releases = 1

  constructor(trial: ProvisioningTrial, seed: number) {
    this.trial = trial
    this.random = randomFrom(seed)
    writeFileSync(
      this.file,
      `name: demo\nnodes: ${JSON.stringify(NODES)}\nbroker:\n  settings:\n    log.retention.hours: 72\n`,
    )
    for (const name of TOPICS) trial.fate.topics.set(name, [[1, 2, 3]])
    trial.fate.securityKeys = () =>
      Array.from(this.topics, ([name, own]) => [keys.topicConfigKey(name), encodeConfigs(own)])
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random() * items.length)]!
  }

  brokers(): Settings[] {
    const { machines, fate } = this.trial
    return machines.map(
      ({ processes }) =>
        new Map([...parseProperties(processes.get(BROKER_UNIT)!.settings), ...fate.overrides]),
    )
  }

  state(brokers = this.brokers(), topics = [...this.topics.values()]): State {
    return brokers.flatMap((broker) => topics.map((topic) => safety(broker, topic)))
  }

  tree(): KeyValue[] {
    return [
      [keys.brokerConfigKey(''), encodeConfigs(this.trial.fate.overrides)],
      ...TOPICS.map((name): KeyValue => [
        keys.topicKey(name),
        keys.encodeTopic({ id: name.padEnd(22, 'A'), assignment: [[1, 2, 3]] }),
      ]),
      ...this.trial.fate.securityKeys(),
      [keys.CLUSTER_ID_KEY, ''],
    ]
  }

  // Each step resolves to true if the operator has asked for less safety, and has been told.

  async set(): Promise<boolean> {
    const [key, values] = this.pick(Object.entries(OF_BROKERS))
    const { risks } = await this.trial.set(await readClusterFile(this.file), [
      { key, value: this.pick(values) || undefined },
    ])
    this.versions.push((await readClusterFile(this.file)).broker.settings)
    return risks.length > 0
  }

  async alterTopic(): Promise<boolean> {
    const [name, [key, values]] = [this.pick(TOPICS), this.pick(Object.entries(OF_TOPICS))]
    const changed = new Map(this.topics.get(name)).set(key, this.pick(values))
    this.topics.set(name, new Map([...changed].filter(([, value]) => value !== '')))
    return true
  }

  async backup(): Promise<void> {
    this.backups.push(this.tree())
  }

  async upgrade(): Promise<void> {
    await this.trial.upgrade({ releaseId: `r${++this.releases}`, settings: this.versions.at(-1)! })
  }

  async rollback(): Promise<void> {
    await (this.trial.machine(1).history.length > 1 ? this.trial.rollBack() : this.upgrade())
  }

  async restore(): Promise<boolean> {
    const { machines, fate } = this.trial
    const files = machines.map(({ entries }) => parseProperties(entries.get(CONFIG_FILES[BROKER_UNIT])!.text))
    const acceptSettings = this.random() < 0.2
    const { entries, risks } = restoredSettings(this.pick(this.backups), {
      present: this.tree(),
      files,
      acceptSettings,
    })
    fate.overrides.clear()
    for (const [key, value] of overridesIn(entries).get('')!) fate.overrides.set(key, value)
    for (const name of TOPICS)
      this.topics.set(name, decodeConfigs(new Map(entries).get(keys.topicConfigKey(name))!))
    for (const machine of machines) await machine.run(restartUnit(BROKER_UNIT))
    return acceptSettings && risks.length > 0
  }

  /** Other machines get an outdated cluster.yaml: as a new node, and from the bucket. */
  async outdatedFile(): Promise<void> {
    const hosts = this.trial.hosts({ settings: this.pick(this.versions) })
    const settings = hosts.map(({ plan }) => plan.settings)
    const { overrides } = this.trial.fate
    const started = settings.map((file) => new Map([...file, ...overrides]))
    const applied = settings.map((file) => new Map([...overrides, ...file]))
    const weaker = lessSafe(this.state(), this.state(started))
    if (weaker.length > 0)
      await expect(refuseWeakening(hosts, 'replace-node', {})).rejects.toThrow('Nothing was changed')
    const brokerSettings = Object.fromEntries(this.brokers()[0]!)
    const snapshot = {
      clusterId: '',
      takenAt: '2026-01-01',
      revision: 1,
      by: '',
      entries: this.tree(),
      brokerSettings,
    }
    const backup = { owner: undefined, shared: undefined, stored: [], snapshot, moment: {} }
    const site = { settings, clock: systemClock, secrets: new Map(), modeFor: () => 'none' as const }
    const restore = () =>
      safeCluster(
        site,
        backup,
        placeAll(
          backup,
          planCluster(backup).topics,
          NODES.map(({ id }) => ({ id, rack: null })),
        ),
        {},
      )
    if (weaker.includes('offsets')) return expect(restore).toThrow('offsets.retention.minutes')
    const topics = restore().topics.map(({ configs }) => new Map(Object.entries(configs)))
    for (const brokers of [started, applied])
      expect(lessSafe(this.state(), this.state(brokers, topics))).toEqual([])
  }
}

const STEPS = [
  'set',
  'set',
  'alterTopic',
  'alterTopic',
  'alterTopic',
  'backup',
  'upgrade',
  'rollback',
  'restore',
  'restore',
  'outdatedFile',
] as const

test.each(Array.from({ length: isSoak ? 100 : 2 }, (_, index) => SEED + index))(
  'no way back makes a setting less safe without consent (seed %i)',
  async (seed) => {
    const operator = new Operator(await provisioned(), seed)
    await operator.backup()
    for (let count = 0; count < 50; count++) {
      const [step, before] = [operator.pick(STEPS), operator.state()]
      const weaker = (await operator[step]()) === true ? [] : lessSafe(before, operator.state())
      expect({ count, step, weaker }).toEqual({ count, step, weaker: [] })
    }
  },
  60_000,
)
