/** Says what each host gets for its console. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { ConsoleSettings } from '../../console/settings.ts'
import { CONSOLE } from '../cluster-file/console.ts'
import { clusterFolder } from '../cluster-file/inventory.ts'
import { signOnOf } from '../cluster-file/oauth.ts'
import { awaitConsole } from '../cluster/console-calls.ts'
import { settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import { toRead } from '../plan/connect-rights.ts'
import {
  CREDENTIALS,
  consoleSettingsOf,
  weakenedBy,
  webSettingsOf,
  desiredConsole,
  type DesiredConsole,
} from '../plan/console.ts'
import { secretName, secretsInFolder, secretsText, type KeptSecrets } from '../secrets/service-secrets.ts'
import { CONSOLE_GRANTS } from '../users/service-users.ts'
import { readOwnCertificate } from './client-certificates.ts'
import { jsonIn, jsonText, desiredTrust } from './companion.ts'
import type { Installer, Wanted } from './companions/installer.ts'

export type WantedConsoles = Wanted<DesiredConsole>

export const consoleInstaller: Installer<WantedConsoles> = {
  companion: CONSOLE,
  requiredKeys: ['ui', 'alerts', 'ports'],
  wanted: wantedConsoles,
  isOff: ({ ui }) => ui.enabled === false,
  grants: ({ connect }) => [...CONSOLE_GRANTS, ...(connect ? toRead(connect.statusTopic) : [])],
  files(desired, place) {
    const nodes = jsonIn<ConsoleSettings>(place.found.settings)?.nodes
    const settings = consoleSettingsOf(desired, { ...place, known: Array.isArray(nodes) ? nodes : [] })
    const secrets = secretsText(place.secrets, ['passwordHashes', 'channels', 'clientSecrets'], place.login)
    return [
      { name: CREDENTIALS.secrets, text: secrets, isSecret: true },
      { name: CONSOLE.settingsFile, text: jsonText(settings), shownAs: 'the settings of the console' },
    ]
  },
  certificate(desired, { plan }) {
    const { tls, names } = webSettingsOf(desired, plan)
    return (
      tls && { names: names.map((name) => name.replaceAll(/[[\]]/g, '')), isOwn: desired.ui.tls === true }
    )
  },
  awaitReady: ({ host }) => awaitConsole(host),
  besides({ wanted, kept, hosts, secrets, isSecure, image }) {
    const { desired } = wanted!
    const isOff = desired.ui.enabled === false
    return {
      remarks: hosts.length > 0 && !isOff ? missingSecrets(desired, secrets, isSecure, image) : [],
      weakened: hosts.length > 0 || isOff ? weakenedBy(kept, desired) : [],
    }
  },
}

/** What cluster.yaml and the cluster's folder say of the consoles. Throws ProvisionError if a file cannot be used. */
async function wantedConsoles(target: HostsTarget, isSecure: boolean): Promise<WantedConsoles> {
  const file = settingsOf(target)
  const { ui = {}, alerts = {} } = file
  const clientId = signOnOf(file)?.clientId
  const names = [
    ...(clientId === undefined ? [] : [secretName('clientSecrets', clientId)]),
    ...Object.values(alerts.channels ?? {}).map(({ secret }) => secretName('channels', secret)),
    ...Object.keys(ui.accounts ?? {}).map((name) => secretName('passwordHashes', name)),
  ]
  return {
    ...target.inventory,
    desired: desiredConsole(file, (await desiredTrust(file, isSecure)).trust),
    certificate: ui.tls && (await readOwnCertificate(ui.tls, 'ui.tls')),
    secrets: await secretsInFolder(clusterFolder(file), names),
  }
}

function missingSecrets(
  { ui, alerts, signOn }: DesiredConsole,
  secrets: KeptSecrets,
  isSecure: boolean,
  image: MetadataImage | undefined,
): string[] {
  const channels = Object.entries(alerts.channels ?? {})
    .filter(([, { secret }]) => !secrets.has(secretName('channels', secret)))
    .map(
      ([name, { secret }]) =>
        `the channel ${name} gets no alerts, because its secret is not set: npm run provision -- alert-secret ${secret}`,
    )
  const accounts = Object.keys(ui.accounts ?? {}).flatMap((name) => {
    if (isSecure && signOn && name.startsWith(signOn.prefix)) return []
    const cannot = `${name} cannot log in to the web UI`
    if (isSecure)
      return image?.credentials.has(name) === false
        ? `${cannot}, because no Kafka user of that name has a password: npm run provision -- add-user ${name}`
        : []
    return secrets.has(secretName('passwordHashes', name))
      ? []
      : `${cannot} without a password: npm run provision -- ui-password ${name}`
  })
  const lacksSecret = isSecure && signOn && !secrets.has(secretName('clientSecrets', signOn.clientId))
  const ofSignOn = lacksSecret
    ? [
        `single sign-on fails unless ${signOn.clientId} is a public client, because its secret is not set: npm run provision -- sso-secret`,
      ]
    : []
  return [...channels, ...accounts, ...ofSignOn]
}
