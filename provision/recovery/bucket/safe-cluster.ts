/** Compares the settings and the security of a restored cluster with those in the backup. All is pure. */
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import { certificatesIn } from '../../../common/runtime/pem.ts'
import { ageText } from '../../../diagnosis/words.ts'
import { riskLine } from '../../apply/risks.ts'
import type { ClusterFile } from '../../cluster-file/cluster-file.ts'
import type { SecurityMode } from '../../cluster-file/security.ts'
import { CLIENT_CERTIFICATE_FILES } from '../../commands/host-layout.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { isAnonymousAcl, OPTIONAL_LISTENERS, securityModeOf, strictest } from '../../plan/security.ts'
import {
  brokerKeysOf,
  configOf,
  isGuarded,
  keptLines,
  risksFrom,
  weakenings,
  withOverrides,
  type Settings,
  type Weakening,
} from '../../plan/weakening.ts'
import { AUTHORITY } from '../../secrets/kinds.ts'
import { merge } from '../../secrets/merge.ts'
import type { Secrets } from '../../secrets/merge.ts'
import { aclsIn } from '../restored-access.ts'
import { overridesIn, type SettingsReport } from '../restored-settings.ts'
import type { OpenedBackup } from './open-backup.ts'
import type { PlacedTopic } from './planned-topic.ts'
import { paragraphs, section } from './report.ts'
import { mapOf, merged, safeTopic } from './safe-topics.ts'
import type { Consent, Site } from './site.ts'

export interface NewSettings extends Pick<Site, 'settings' | 'clock'> {
  /** The secrets on the operator's machine. */
  readonly secrets: Secrets
  /** The security that the new cluster will have. */
  readonly modeFor: (backup: OpenedBackup) => SecurityMode
  /** The topics that are applied after the restore. */
  readonly topics?: ClusterFile['topics']
  /** Adds lines to each server.properties. Hosts lack this, because only cluster.yaml writes their files. */
  readonly addSettings?: (settings: Settings) => Promise<void>
}

export interface SafeCluster extends SettingsReport {
  readonly topics: readonly PlacedTopic[]
  /** For `addSettings`. */
  readonly added: Settings
  readonly remarks: readonly string[]
}

/** The address of the bucket may differ, and the others follow from the security mode. */
const NOT_COMPARED = ['bucket.url', 'authorizer.class.name', OPTIONAL_LISTENERS]
const NO_TOPICS = new Map<string, Settings>()

/** Throws ProvisionError if a setting would get less safe, and only the operator's file can prevent that. */
export function safeCluster(
  site: NewSettings,
  backup: OpenedBackup,
  planned: readonly PlacedTopic[],
  consent: Pick<Consent, 'acceptSettings' | 'keepRecords'>,
): SafeCluster {
  const { entries = [], brokerSettings } = backup.snapshot ?? {}
  const { settings: files = [new Map<string, string>()] } = site
  const isHere = site.addSettings !== undefined
  const overrides = overridesIn(entries)
  const former = merged([brokerSettings ? mapOf(brokerSettings) : files[0], overrides.get('')])
  const [modeBefore, mode] = [formerMode(entries, brokerSettings && former), site.modeFor(backup)]
  const brokersWith = (added?: Settings): Settings[] =>
    distinct(
      files.flatMap((file) => {
        const started = withOverrides(merged([file, added]), overrides, file.get('node.id') ?? '')
        // On hosts, apply then removes the quorum's values of the file's keys.
        return isHere ? [started] : [started, merged([started, file])]
      }),
    )
  // The files on this machine get their security later, from the command line.
  const comparesSecurity = !isHere && securityModeOf(former) !== 'none' && mode !== 'none'
  const weakened = (brokers: readonly Settings[]): Weakening[] =>
    brokers
      .flatMap((broker) => weakenings({ broker: former, topics: NO_TOPICS }, { broker, topics: NO_TOPICS }))
      .filter(
        ({ key, kind }) => !NOT_COMPARED.includes(key) && (comparesSecurity || kind !== 'weakens-security'),
      )
  const addable = isHere && !consent.acceptSettings ? weakened(brokersWith()) : []
  const added = new Map(
    [...former].filter(([name]) => addable.some(({ key }) => brokerKeysOf(key).includes(name))),
  )
  const brokers = brokersWith(added)
  const context = {
    ...consent,
    brokers,
    desired: site.topics,
    overrides: overrides.get(''),
    nowMs: site.clock.now(),
  }
  const safe = planned.map((topic) => safeTopic(topic, context))
  const ofBrokers = weakened(brokers)
  const opened: Weakening[] =
    strictest([modeBefore, mode]) === mode
      ? []
      : [{ kind: 'weakens-security', key: 'security', before: modeBefore, after: mode }]
  if (!consent.acceptSettings) {
    const ofFile = [
      ...safe.flatMap(({ desired }) => desired),
      ...ofBrokers.filter(({ topic }) => topic === undefined),
    ]
    refuse(
      isHere ? ofFile : [...ofFile, ...opened],
      isHere ? 'users.yaml or server.properties' : 'cluster.yaml',
    )
  }
  const defaults = [...former].filter(([name]) =>
    ofBrokers.some(({ key }) => brokerKeysOf(key).includes(name)),
  )
  return {
    topics: safe.map(({ topic }) => topic),
    added,
    keptSettings: [
      ...Array.from(added, ([key, value]) => `${key}=${value}, in each server.properties`),
      ...keptLines(safe.flatMap(({ kept }) => kept)),
    ],
    risks: risksFrom([...safe.flatMap(({ left }) => left), ...ofBrokers, ...opened]),
    remarks: [
      ...(modeBefore === 'optional' && mode === 'required'
        ? [
            'security was optional, and is now required. CLIENTS WITHOUT TLS AND AUTHENTICATION ARE REFUSED. To let them in: npm run provision -- secure --allow-plain',
          ]
        : []),
      ...(mode === 'none' ? [] : authorityRemarks(site, backup)),
      ...(backup.snapshot && !brokerSettings
        ? [
            "an earlier release has written the backup, without the brokers' settings. Check retention and min.insync.replicas",
          ]
        : []),
      ...(defaults.length === 0
        ? []
        : [
            `the old brokers had ${defaults.map((pair) => pair.join('=')).join(' ')}. The new brokers do not, so new topics do not get that`,
          ]),
      ...(planned.some(({ name }) => name === '__consumer_offsets')
        ? expiryRemarks(backup, brokers, context.nowMs)
        : []),
      ...safe.flatMap(({ remarks }) => remarks),
    ],
  }
}

/** The retention of group offsets goes on while the backup lies in the bucket. */
function expiryRemarks(
  { moment, snapshot }: OpenedBackup,
  brokers: readonly Settings[],
  nowMs: number,
): string[] {
  const ageMs = nowMs - (moment.point?.takenMs ?? (snapshot ? Date.parse(snapshot.takenAt) : nowMs))
  const keptMs =
    60_000 * Math.min(...brokers.map((one) => configOf(one).get('offsets.retention.minutes') ?? Infinity))
  if (ageMs < keptMs / 2) return []
  return [
    `GROUP OFFSETS MAY EXPIRE at the brokers' first check, by default after ten minutes. They are ${ageText(ageMs)} old, and a group without members keeps them for ${ageText(keptMs)}. Start the consumers before that check, or raise offsets.retention.minutes`,
  ]
}

function refuse(found: readonly Weakening[], file: string): void {
  if (found.length === 0) return
  throw new ProvisionError(
    paragraphs(
      section(
        `${file} has settings that are less safe than those of the backup`,
        risksFrom(found).map(riskLine),
      ),
      `Nothing was restored. Write the values before the arrows into ${file}, and run this again. To change them on purpose: --accept-settings`,
    ),
  )
}

/** The rights of ANONYMOUS come before the first broker is secure. So they also show a `secure` that has stopped half-way. */
function formerMode(entries: readonly KeyValue[], settings: Settings | undefined): SecurityMode {
  const acls = entries.flatMap((entry) => aclsIn(entry) ?? [])
  const byRights = acls.some(isAnonymousAcl) ? 'optional' : acls.length > 0 ? 'required' : 'none'
  return strictest([byRights, settings && securityModeOf(settings)])!
}

/** Nobody keeps the key of an authority that is being replaced. So all new certificates are from its successor. */
function authorityRemarks({ secrets, settings }: NewSettings, { shared }: OpenedBackup): string[] {
  const authority = merge(shared?.secrets ?? new Map(), secrets).secrets.get(AUTHORITY)
  const showsOwn = [...(settings?.[0]?.values() ?? [])].includes(CLIENT_CERTIFICATE_FILES.forClients)
  if (showsOwn || certificatesIn(authority?.text ?? '').length < 2) return []
  return [
    'a CA rotation was not finished, and the brokers get certificates of the new one. EACH CLIENT NEEDS ITS NEW SNIPPET ' +
      'before it can connect: npm run provision -- connect USER. Then finish: npm run provision -- rotate-certs --clients-ready',
  ]
}

/** Most brokers differ in no key that is compared. */
function distinct(brokers: readonly Settings[]): Settings[] {
  return [
    ...new Map(
      brokers.map((one) => [JSON.stringify([...one].filter(([key]) => isGuarded(key))), one]),
    ).values(),
  ]
}
