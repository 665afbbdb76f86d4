/**
 * Compares settings that were changed while brokers ran (kafka-configs), and that the quorum keeps, with cluster.yaml.
 * If cluster.yaml or the kit sets another value, that is a difference: the change is removed, and the file's value
 * counts again. If cluster.yaml does not have the key, the setting belongs to an operator or a tool (throttles of a
 * reassignment), and is only reported.
 *
 * It also works the other way round. If brokers run with old values of dynamic settings, they get the new ones through
 * the quorum, so that none needs a restart.
 */
import { NOTE } from '../../common/throttles.ts'
import { brokerIdsOf } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { Pending } from '../plan/difference.ts'
import { processesOf } from '../plan/plan.ts'
import { maskValue } from '../operator/secrets.ts'
import { defaultText, differingKeys, keysThatWantARestart } from '../plan/settings-in-effect.ts'
import { setSetting, unsetSetting } from '../cluster/broker-admin.ts'
import type { PlannedHost } from './services.ts'

export interface RuntimeSettings {
  /** Each difference with its key and the node for which it is reported. */
  readonly pending: readonly { readonly node: number; readonly key: string; readonly pending: Pending }[]
  readonly remarks: readonly string[]
}

type Settings = ReadonlyMap<string, string>

const ALL_BROKERS = ''
const NONE: Settings = new Map()

export interface Running {
  /** The settings with which a host's broker keeps running. Undefined if they are those of its file. */
  readonly startedWith: (host: PlannedHost) => Settings | undefined
  /** Keys that were in cluster.yaml until now. Their values in the quorum come from there, not from an operator. */
  readonly formerKeys: ReadonlySet<string>
}

const AS_PLANNED: Running = { startedWith: () => undefined, formerKeys: new Set() }

export function lookAtRuntimeSettings(
  hosts: readonly PlannedHost[],
  { brokerConfigs }: Pick<MetadataImage, 'brokerConfigs'>,
  { startedWith, formerKeys }: Running = AS_PLANNED,
): RuntimeSettings {
  const toldKeys = keysToTell(hosts, startedWith)
  const told = [...toldKeys].flatMap((key) => tell(hosts, key, brokerConfigs.get(ALL_BROKERS) ?? NONE))
  const pending: RuntimeSettings['pending'][number][] = told
  const remarks: string[] = []
  for (const [broker, settings] of brokerConfigs) {
    const host = broker === ALL_BROKERS ? hosts[0] : hosts.find((one) => runs(one, broker))
    const whose = broker === ALL_BROKERS ? 'all brokers' : `broker ${broker}`
    const planned: Settings = host === undefined ? NONE : host.plan.settings
    for (const [key, value] of settings) {
      // A throttle's note is no setting. `status` reports a throttle that was left.
      if (key.startsWith(NOTE)) continue
      const wanted = planned.get(key)
      if (value === (wanted ?? defaultText(key)) || (broker === ALL_BROKERS && toldKeys.has(key))) continue
      if (host === undefined || (wanted === undefined && !formerKeys.has(key))) {
        remarks.push(
          `${key}=${maskValue(key, value)} was set while ${whose} ran, but it is not in cluster.yaml`,
        )
        continue
      }
      const taken: Pending = {
        kind: 'setting',
        name: broker === String(host.inventory.id) ? key : `${key} of ${whose}`,
        before: maskValue(key, value),
        after: wanted === undefined ? 'its default' : maskValue(key, wanted),
        done: `removed ${key}=${maskValue(key, value)}, which was set while ${whose} ran`,
        carryOut: () => unsetSetting(hosts, broker, key),
      }
      pending.push({ node: host.inventory.id, key, pending: taken })
    }
  }
  return { pending, remarks }
}

function runs({ inventory, plan }: PlannedHost, broker: string): boolean {
  return brokerIdsOf(inventory.id, processesOf(plan.settings)).map(String).includes(broker)
}

/** The dynamic keys for which some broker runs with another value than planned. Leaves out keys that need a restart. */
function keysToTell(
  hosts: readonly PlannedHost[],
  startedWith: (host: PlannedHost) => Settings | undefined,
): Set<string> {
  const keys = hosts.flatMap((host) => {
    const started = startedWith(host)
    if (started === undefined) return []
    const planned = host.plan.settings
    const fixed = keysThatWantARestart(started, planned)
    return differingKeys(started, planned).filter((key) => !fixed.includes(key))
  })
  return new Set(keys)
}

/** Sets the key for all brokers, because cluster.yaml has one value for all. A default is sent as a value. */
function tell(hosts: readonly PlannedHost[], key: string, overrides: Settings): RuntimeSettings['pending'] {
  const { inventory, plan } = hosts[0]!
  const wanted = plan.settings.get(key) ?? defaultText(key)!
  if (overrides.get(key) === wanted) return []
  const before = overrides.get(key)
  const pending: Pending = {
    kind: 'setting',
    name: `${key} of all brokers`,
    before: before === undefined ? 'the value they started with' : maskValue(key, before),
    after: maskValue(key, wanted),
    done: `set ${key}=${maskValue(key, wanted)} while all brokers ran`,
    carryOut: () => setSetting(hosts, key, wanted),
  }
  return [{ node: inventory.id, key, pending }]
}
