/** `connector` steers a connector that runs on the hosts. `connector-secret` sets a secret to which connectors refer. */
import { Argument, Option } from 'commander'

import type { ConnectorAction } from '../apply/steer-connector.ts'
import { quote } from '../commands/shell.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import { secretOutcome } from './consoles.ts'
import { clusterNameOption, verb } from './verb.ts'

const HERE = { instead: 'run a worker with bin/connect-standalone.sh' }
const SEE = 'To see its tasks: npm run provision -- status'
const RESUME = 'npm run provision -- connector resume'
const DONE: Readonly<Record<ConnectorAction, (name: string) => string>> = {
  pause: (name) => `${name} pauses. To resume: ${RESUME} ${name}`,
  resume: (name) => `${name} resumes. ${SEE}`,
  restart: (name) => `${name} restarts. ${SEE}`,
  reset: (name) => `${name} is stopped, and has no offsets. To let it begin again: ${RESUME} ${name}`,
  delete: (name) => `${name} is deleted. Its offsets stay.`,
  dismiss: (name) => `${name} no longer warns of past losses. ${SEE}`,
  confirm: (name) => `${name} continues with the tables, and deletes nothing. ${SEE}`,
  snapshot: (name) =>
    `${name} reads the tables again while it runs. To follow that: npm run provision -- logs --unit connect`,
}

export const connector = verb<{
  readonly yes?: true
  readonly emptied?: true
  readonly table?: readonly string[]
}>({
  name: 'connector',
  summary: 'pause, resume, restart or reset a connector',
  description:
    'Manages a connector. apply does not resume a connector that is paused. reset stops the connector and deletes its offsets, so that ' +
    'it copies everything again once you resume it. delete is for a connector that was made by hand. ' +
    'snapshot reads captured tables again, while their changes continue. dismiss ends the warnings about past losses. ' +
    'confirm tells a source that its tables have lost no rows.',
  arguments: [
    new Argument('<action>', 'what to do').choices(Object.keys(DONE)),
    new Argument('<name>', 'the name of the connector'),
  ],
  options: [
    new Option('--yes', 'confirm a reset'),
    new Option('--table <tables...>', 'the tables to read or confirm, such as public.orders'),
    new Option('--emptied', 'you have emptied the copies of these tables; compacted topics are emptied too'),
    clusterNameOption(),
  ],
  async hosts({ target, ...options }, { yes, table, emptied = false }, words) {
    const [action, name] = words as [ConnectorAction, string]
    if (action === 'reset' && !yes)
      throw new UsageError(
        `reset deletes the offsets of ${name}, so that it copies everything again. Nothing was changed. To confirm, pass --yes`,
      )
    if ((action === 'snapshot' || action === 'confirm') !== (table !== undefined))
      throw new UsageError(
        `${action === 'confirm' ? action : 'snapshot'} and --table go together, as in: npm run provision -- connector ${action === 'confirm' ? action : 'snapshot'} ${quote(name)} --table public.orders`,
      )
    const { steerConnector } = await import('../apply/steer-connector.ts')
    const query =
      table && `?${table.map((one) => `table=${encodeURIComponent(one)}&`).join('')}emptied=${emptied}`
    await steerConnector(target, options, action, name, query)
    return {
      exitCode: EXIT_CODES.done,
      text: `The connector ${DONE[action](quote(name))}`,
      json: { ok: true, connector: name, action },
    }
  },
  local: HERE,
})

export const connectorSecret = verb({
  name: 'connector-secret',
  summary: 'set a password or key that connectors refer to',
  description:
    'Asks for the secret that a connector names as ${secret:NAME}, or reads it from standard input. The workers restart with it, and no broker does.',
  arguments: [new Argument('<name>', 'the NAME in ${secret:NAME}')],
  options: [clusterNameOption()],
  async hosts({ target, ...options }, _, [name = '']) {
    const [{ readConnectors, secretsIn }, { readSecret }, { setConnectorSecret }] = await Promise.all([
      import('../cluster-file/connectors.ts'),
      import('../operator/secret-input.ts'),
      import('../apply/service-secret.ts'),
    ])
    const names = secretsIn(...Object.values(target.clusterFile ? readConnectors(target.clusterFile) : {}))
    // The argument is not shown, because it may be the secret itself.
    if (!names.includes(name)) {
      const advice =
        names.length > 0
          ? `The names are ${names.join(', ')}`
          : 'First write ${secret:NAME} into the value of a key'
      throw new ProvisionError(`no connector in cluster.yaml has a secret of that name. ${advice}`)
    }
    const secret = await readSecret(`the secret ${name}`)
    if (secret !== secret.trim())
      throw new UsageError(`the secret ${name} must not begin or end with a space. Nothing was changed.`)
    const set = await setConnectorSecret(target, options, name, secret)
    return secretOutcome(`the secret ${name}`, set, 'If the connector is new, run apply.')
  },
  local: HERE,
})
