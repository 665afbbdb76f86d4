/** The files of tasks that this process does not have now. A task prefers to return to its file. After a while, the file is deleted. */
import { reasonOf } from '../errors.ts'
import { deleteStateFile, StateFile } from '../state/state-file.ts'
import { changelogName } from '../topology/plan.ts'
import type { Copy } from './assignment.ts'
import type { StreamsContext } from './context.ts'

export class IdleFiles {
  readonly #context: StreamsContext
  #sinceMs = new Map<string, number>()

  constructor(context: StreamsContext) {
    this.#context = context
  }

  /** Adds the idle files to the copies that are open. */
  beside(open: Readonly<Record<string, Copy>>): Record<string, Copy> {
    return {
      ...open,
      ...Object.fromEntries(
        this.#idle(open).map((id) => [id, { offset: this.#offsetOf(id), isWarm: false }]),
      ),
    }
  }

  sweep(open: Readonly<Record<string, Copy>>): void {
    const { settings, folder } = this.#context
    const nowMs = performance.now()
    this.#sinceMs = new Map(this.#idle(open).map((id) => [id, this.#sinceMs.get(id) ?? nowMs]))
    for (const [id, sinceMs] of this.#sinceMs) {
      if (nowMs - sinceMs < settings.cleanupDelayMs) continue
      this.#sinceMs.delete(id)
      try {
        deleteStateFile(folder.fileOf(id))
      } catch (error) {
        settings.warn(`The unused file of task ${id} cannot be deleted: ${reasonOf(error)}`)
      }
    }
  }

  #idle(open: Readonly<Record<string, Copy>>): string[] {
    return this.#context.folder.tasks().filter((id) => open[id] === undefined)
  }

  #offsetOf(id: string): number {
    const { topology, topics, settings, folder } = this.#context
    const { stores = [] } = topology.subtopologies.find((plan) => id.startsWith(`${plan.id}_`)) ?? {}
    try {
      const file = new StateFile(folder.fileOf(id), `task ${id}`, stores)
      file.close()
      return file.tables
        .filter(
          ({ position, plan }) =>
            position.topicId === topics.idOf(changelogName(settings.applicationId, plan)),
        )
        .flatMap(({ position }) => Object.values(position.offsets))
        .reduce((a, b) => a + b, 0)
    } catch {
      // The task reports the file if it returns.
      return 0
    }
  }
}
