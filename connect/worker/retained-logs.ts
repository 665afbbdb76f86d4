/** Asks how much log the system of each source keeps. The worker does that itself, because the log grows most while no task runs. */
import type { Condition } from '../../common/runtime/connector-metrics.ts'
import { resolve } from '../config/references.ts'
import type { StoredConnector } from '../store/configs.ts'
import { messageOf } from '../tasks/order.ts'
import { contextOf } from '../tasks/task-parts.ts'
import { orderOf } from './launcher.ts'
import type { WorkerParts } from './worker-parts.ts'

const TIMEOUT_MS = 10_000

export class RetainedLogs {
  readonly #parts: WorkerParts
  readonly #known = new Map<string, { askedMs: number; bytes?: number | undefined }>()

  constructor(parts: WorkerParts) {
    this.#parts = parts
  }

  /** Gives the last answer, and asks again if that is due. */
  conditionOf(connector: StoredConnector): Condition {
    const {
      config: { settings },
      configs,
    } = this.#parts
    for (const name of this.#known.keys()) if (!configs.get(name)) this.#known.delete(name)
    const known = this.#known.get(connector.name) ?? { askedMs: performance.now() }
    this.#known.set(connector.name, known)
    if (performance.now() - known.askedMs >= settings['source.retained.interval.ms']) {
      known.askedMs = performance.now()
      // While the system is away, it frees nothing. So the last answer stays.
      this.#ask(connector).then(
        (bytes) => (known.bytes = bytes),
        () => {},
      )
    }
    const { bytes } = known
    if (bytes === undefined) return {}
    const text = `The database keeps ${Math.round(bytes / 2 ** 20)} MiB of log for this connector, so its disk may fill. Let the connector run, and end old transactions. If you no longer need the connector, delete it and drop its slot, which loses its unread changes.`
    return {
      figures: { retainedBytes: bytes },
      warnings: bytes >= settings['source.retained.warning.bytes'] ? [{ kind: 'retains-log', text }] : [],
    }
  }

  async #ask({ name, properties: given }: StoredConnector): Promise<number | undefined> {
    const { config, loggers } = this.#parts
    const source = config.catalog.find(given['connector.class'], 'source')
    if (!source?.retainedBytes) return undefined
    const { properties, hide } = resolve(given, config.given)
    const debug = (text: string): void => loggers.say('DEBUG', hide(text), name)
    const context = contextOf(
      source,
      orderOf(config, name, properties),
      { log: async (_, text) => debug(text) },
      AbortSignal.timeout(TIMEOUT_MS),
    )
    return source.retainedBytes(context).catch((error: unknown) => {
      debug(`The size of the retained log is not known: ${messageOf(error)}`)
      throw error
    })
  }
}
