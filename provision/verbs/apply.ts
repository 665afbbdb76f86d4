/** `apply` creates the cluster, or changes only what differs from its description. It also runs if no command is named. */
import { counted, listed } from '../../common/runtime/words.ts'
import { quote } from '../commands/shell.ts'
import { extraPortsLines } from '../cluster-file/processes.ts'
import { CONSOLE_UNIT } from '../commands/host-layout.ts'
import { DOCKER_HOST } from '../local/listen-for-others.ts'
import type { ProvisionLocalResult } from '../local/provision-local.ts'
import { EXIT_CODES, type Outcome } from '../operator/outcome.ts'
import type { ProvisionHostsResult } from '../apply/apply-hosts.ts'
import { formatTable } from '../operator/table.ts'
import { interruptible } from './interruptible.ts'
import { folderOf } from './target.ts'
import {
  acceptUnavailableOption,
  acceptUnreachableOption,
  clusterNameOption,
  withoutOption,
  undoOption,
  verb,
  type AcceptUnavailable,
  type Undo,
} from './verb.ts'
import { companionNamed } from '../cluster-file/companions/list.ts'

export const apply = verb<AcceptUnavailable & Undo>({
  name: 'apply',
  summary: 'create the cluster, or change only what differs',
  description:
    'Creates the cluster that cluster.yaml describes, or changes what differs from it, and nothing else. ' +
    'This also runs when you name no command.\n\n' +
    'Hosts get the release of this checkout, unless cluster.yaml has the key release.',
  options: [
    acceptUnavailableOption(),
    acceptUnreachableOption(),
    withoutOption(),
    clusterNameOption(),
    undoOption(),
  ],
  async hosts({ target, ...options }, { acceptUnavailable = false, undo }) {
    const { provisionHosts } = await import('../apply/apply-hosts.ts')
    const result = await provisionHosts(target, { ...options, acceptUnavailable, undo })
    const outcome = provisioned(result, options.verbose)
    const { firstUserText } = await import('./first-user-text.ts')
    return {
      ...outcome,
      text: outcome.text + (await firstUserText(result.firstUser, folderOf(target), options)),
    }
  },
  async local(place) {
    const { provisionLocal } = await import('../local/provision-local.ts')
    const startedMs = performance.now()
    const result = await interruptible((cancel) => provisionLocal({ ...place, cancel }))
    const elapsedMs = Math.round(performance.now() - startedMs)
    const { firstUserText } = await import('./first-user-text.ts')
    const { offline } = result
    const text = offline ? describeOffline(offline, result) : describeLocal(result, elapsedMs)
    return {
      exitCode: offline ? EXIT_CODES.unwell : EXIT_CODES.done,
      text: text + (await firstUserText(result.firstUser, result.folder, place)),
      json: { ok: true, ...result, changed: result.changes.length, elapsedMs },
    }
  },
})

function provisioned(result: ProvisionHostsResult, verbose = false): Outcome {
  const changed = result.changes.length + result.started.length + result.restarted.length
  const changes = result.changes.map(({ node, step, what }) => `  node ${node}, ${step}: ${what}`)
  const counts = `${result.changes.length} changed, ${result.started.length} started, ${result.restarted.length} restarted`
  const { serviceFailures = [], deletedUsers = [] } = result
  const failed = serviceFailures.map(({ message }) => `  ${message}`)
  const atStake = [...new Set(serviceFailures.map(({ service }) => companionNamed(service)!.atStake))]
  const ok = failed.length + deletedUsers.length === 0
  return {
    exitCode: ok ? EXIT_CODES.done : EXIT_CODES.failed,
    text: [
      ...(result.isNew && !verbose ? [] : changes),
      `${counts}. Clients connect to\n\n  ${result.bootstrap.join(',')}`,
      ...Object.entries(result.bootstrapByListener).map(([name, all]) => `  ${all.join(',')}  (${name})`),
      ...[...extraPortsLines(result.extraPorts), ...addedLines(result)].map((line) => `\n${line}`),
      `\nThe settings for a client: npm run provision -- connect`,
      ...(result.changes.some(({ what }) => what === `started ${CONSOLE_UNIT}`)
        ? ['To open the web UI of the cluster: npm run provision -- ui']
        : []),
      ...remarkLines(result),
      ...(failed.length === 0
        ? []
        : [
            `\nThe cluster runs, but ${atStake.join(' and ')} may not work as cluster.yaml says. Fix this, and apply again:`,
            ...failed,
          ]),
      ...deletedLines(deletedUsers),
    ].join('\n'),
    json: { ok, ...result, changed },
    ...(failed.length > 0 && { hasNodeFailure: true }),
  }
}

function deletedLines(users: readonly string[]): string[] {
  if (users.length === 0) return []
  return [
    `\nThese users were deleted from cluster.yaml, but still have their permissions: ${listed(users)}. To revoke them:`,
    ...users.map((name) => `  npm run provision -- remove-user ${quote(name)}`),
    'To keep them outside of the file, apply again.',
  ]
}

function addedLines({ addedBrokers = [], processes }: ProvisionHostsResult): string[] {
  if (addedBrokers.length === 0) return []
  return [
    `New brokers: ${addedBrokers.join(', ')}. They get replicas only of new partitions. To give them their share of the existing ones: ` +
      `npm run provision -- set-brokers ${processes}`,
  ]
}

function describeOffline(offline: readonly string[], result: ProvisionLocalResult): string {
  return [
    `\nThe brokers run, but clients cannot use ${counted(offline.length, 'partition')} without a leader: ${listed(offline, 3)}.`,
    'For the cause and the fix: npm run provision -- doctor',
    ...remarkLines(result),
  ].join('\n')
}

function describeLocal(result: ProvisionLocalResult, elapsedMs: number): string {
  const seconds = (elapsedMs / 1000).toFixed(1)
  const first = result.bootstrap[0]!
  const did = result.changes.length === 0 ? '0 changed: the cluster is up to date.' : `Done in ${seconds} s.`
  const hello = `--bootstrap-server ${first} --topic hello`
  const firstRecord = `Write a record, and read it:
  echo 'first record' | bin/kafka-console-producer.sh ${hello}
  bin/kafka-console-consumer.sh ${hello} --exit-at-end

`
  const next = formatTable([
    ['  npm run provision -- connect', 'print the settings for a client'],
    ...(result.bootstrapForOthers.length > 0
      ? []
      : [['  npm run provision -- --listen docker', 'let containers connect as well']]),
    ['  npm run provision -- status', 'what runs, who leads'],
    ['  npm run provision -- stop', 'stop the brokers, keep the data'],
    ['  npm run provision -- destroy', 'stop the brokers and delete the data'],
  ])
  return `
${did} Clients connect to

  ${result.bootstrap.join(',')}
${describeOthers(result.bootstrapForOthers)}${result.bucket === undefined ? '' : `\nThe backup goes to\n\n  ${result.bucket}\n`}${result.console === null ? '' : `\nThe web UI is at\n\n  ${result.console}\n`}${result.schemaRegistry === undefined ? '' : `\nThe schema registry is at\n\n  ${result.schemaRegistry}\n`}
${result.secure ? '' : firstRecord}Try it:
${next}

Settings, data and the brokers' output are in ${[result.folder, ...remarkLines(result)].join('\n')}`
}

function remarkLines({ remarks }: Pick<ProvisionLocalResult, 'remarks'>): string[] {
  return remarks.length === 0
    ? []
    : ['\nNot changed by brokerkit:', ...remarks.map((remark) => `  ${remark}`)]
}

function describeOthers(bootstrap: readonly string[]): string {
  if (bootstrap.length === 0) return ''
  const isDocker = bootstrap[0]!.startsWith(`${DOCKER_HOST}:`)
  const who = isDocker ? 'Containers' : 'Other machines, and containers on this machine,'
  // Docker Desktop knows this name without the line, but accepts the line, too.
  const line = `\nAdd this line to their service in compose.yaml:\n\n  extra_hosts: ["${DOCKER_HOST}:host-gateway"]\n`
  return `\n${who} connect to\n\n  ${bootstrap.join(',')}\n${isDocker ? line : ''}`
}
