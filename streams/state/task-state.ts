/** The stores of one task, or of the global tables. They stay open while the task changes between standby, restoring and running. */
import type { StorePlan } from '../topology/plan.ts'
import type { Memory, MemoryUser } from './memory.ts'
import { RowStore } from './row-store.ts'
import { StateFile } from './state-file.ts'

export class TaskState implements MemoryUser {
  readonly stores: readonly RowStore[]
  readonly #memory: Memory
  /** A task without stores has no file. */
  readonly #file: StateFile | undefined

  /** `owner` is for messages, such as "task 1_0". */
  constructor(path: string, owner: string, plans: readonly StorePlan[], memory: Memory) {
    this.#memory = memory
    this.#file = plans.length === 0 ? undefined : new StateFile(path, owner, plans)
    this.stores = this.#file?.tables.map((table) => new RowStore(table, memory)) ?? []
    if (this.#file !== undefined) memory.add(this)
  }

  store(name: string): RowStore | undefined {
    return this.stores.find(({ table }) => table.plan.name === name)
  }

  /** The size of the committed rows that the open transaction has replaced. */
  get keptBytes(): number {
    return this.stores.reduce((sum, { committed }) => sum + committed.keptBytes, 0)
  }

  /** Queries see the stores as they are now, until the next call. */
  markCommitted(): void {
    for (const store of this.stores) store.markCommitted()
  }

  limitPages(bytes: number): void {
    this.#file?.limitPages(bytes)
  }

  shed(): void {
    for (const store of this.stores) store.shed()
  }

  /** Call it only while Kafka has committed every update. */
  checkpoint(): void {
    for (const store of this.stores) store.save()
    this.#file?.commit()
  }

  /** The file goes back to its last checkpoint. */
  close(): void {
    for (const store of this.stores) store.drop()
    this.#memory.remove(this)
    this.#file?.close()
  }
}
