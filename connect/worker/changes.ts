/** Creates, changes and removes connectors. All workers of a group make their changes one after the other. */
import { isDeepStrictEqual } from 'node:util'

import { KafkaError } from '../../common/protocol/errors.ts'
import { SerialQueue } from '../../common/runtime/queue.ts'
import { type Admission, admit } from '../config/admission.ts'
import { conflictsOf } from '../config/conflicts.ts'
import { named, type NewConnector } from '../config/connector-file.ts'
import { maskProblems, unmasked } from '../config/masking.ts'
import { resolve } from '../config/references.ts'
import type { Problem, Properties } from '../plugin/settings.ts'
import { type StoredConnector, type Target, withoutNulls } from '../store/configs.ts'
import { STANDBY_REASON } from './standby.ts'
import { Refusal, type WorkerParts } from './worker-parts.ts'

const MAX_WAITING = 100
/** A record of the configuration topic must fit the default limit of a broker. */
const MAX_CONFIG_BYTES = 900_000

export class Changes {
  readonly #parts: WorkerParts
  readonly #queue = new SerialQueue(MAX_WAITING)

  constructor(parts: WorkerParts) {
    this.#parts = parts
  }

  create(wanted: NewConnector): Promise<void> {
    const { configs } = this.#parts
    const { name, properties, target } = wanted
    return this.#inTurn(async () => {
      const { tasks } = this.#admitted(wanted)
      if (configs.get(name) !== undefined) throw new Refusal(409, `Connector ${name} already exists`)
      await configs.put(name, properties, tasks, target)
    })
  }

  /** Resolves with whether the connector is new. */
  put(wanted: NewConnector): Promise<boolean> {
    return this.#inTurn(() => this.#put(wanted))
  }

  async patch(name: string, changes: Readonly<Record<string, string | null>>): Promise<void> {
    await this.with(name, ({ properties }) =>
      this.#put(named(name, withoutNulls({ ...properties, ...changes }))),
    )
  }

  setTarget(name: string, target: Target): Promise<void> {
    const { config, configs } = this.#parts
    return this.with(
      name,
      (connector) => configs.setTarget(connector, target, admit(config, connector.properties).tasks),
      `Unknown connector ${name}`,
    )
  }

  /** The offsets stay, as in Kafka. */
  remove(name: string): Promise<void> {
    const { configs, statuses } = this.#parts
    return this.with(name, () => configs.remove(name).then(() => statuses.forget(name)))
  }

  /** The workers make no other change while `work` runs. */
  with<T>(name: string, work: (connector: StoredConnector) => Promise<T>, ifMissing?: string): Promise<T> {
    return this.#inTurn(() => work(existing(this.#parts, name, ifMissing)))
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const { log, turns } = this.#parts.configs
    // While Kafka is away, the calls wait side by side, and fail together.
    return log
      .readToEnd()
      .then(() => this.#queue.run(() => turns.run(work)))
      .catch(async (error: unknown) => {
        const isStandby =
          error instanceof KafkaError && error.error === 'POLICY_VIOLATION' && (await log.isMirrored?.())
        throw isStandby ? new Refusal(409, STANDBY_REASON) : error
      })
  }

  async #put(given: NewConnector): Promise<boolean> {
    const { configs } = this.#parts
    const before = configs.get(given.name)
    const wanted = { ...given, properties: unmasked(given.properties, before?.properties) }
    const { tasks } = this.#admitted(wanted)
    if (!isDeepStrictEqual(before?.properties, wanted.properties))
      await configs.put(wanted.name, wanted.properties, tasks)
    return before === undefined
  }

  /** A conflict that exists already must not prevent other changes. */
  #newConflicts(name: string, wanted: Properties): Problem[] {
    const { config, configs } = this.#parts
    const resolved = (given: Properties): Properties => resolve(given, config.given).properties
    const others = configs
      .all()
      .filter((one) => one.name !== name)
      .map((one) => [one.name, resolved(one.properties)] as const)
    const before = conflictsOf(config.catalog, resolved(configs.get(name)?.properties ?? {}), others)
    return conflictsOf(config.catalog, resolved(wanted), others).filter(
      ({ message }) => !before.some((one) => one.message === message),
    )
  }

  #admitted({ name, properties }: NewConnector): Admission {
    const bytes = Buffer.byteLength(JSON.stringify(properties))
    if (bytes > MAX_CONFIG_BYTES)
      throw new Refusal(413, `The config has ${bytes} bytes. The limit is ${MAX_CONFIG_BYTES}.`)
    const admission = admit(this.#parts.config, properties)
    const { warnings } = admission
    const errors = [
      ...maskProblems(this.#parts.config.catalog, properties),
      ...admission.errors,
      ...this.#newConflicts(name, properties),
    ]
    if (errors.length > 0)
      throw new Refusal(
        400,
        [
          `Connector configuration is invalid and contains the following ${errors.length} error(s):`,
          ...errors.map(({ message }) => message),
          'You can also find the above list of errors at the endpoint `/connector-plugins/{connectorType}/config/validate`',
          ...warnings.map(({ message }) => `Warning: ${message}`),
        ].join('\n'),
      )
    for (const { message } of warnings) this.#parts.loggers.say('WARN', message, name)
    return admission
  }
}

export function existing(
  { configs }: WorkerParts,
  name: string,
  ifMissing = `Connector ${name} not found`,
): StoredConnector {
  const connector = configs.get(name)
  if (connector === undefined) throw new Refusal(404, ifMissing)
  return connector
}
