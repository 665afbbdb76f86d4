/**
 * Checks again and again that this broker could open its topics after a restart. It asks the master keys themselves, because
 * data keys in memory would hide a deleted file or an expired token. Followers check too, because they may have to lead.
 */
import { isDeepStrictEqual } from 'node:util'
import type { MissingKey } from '../metadata/image.ts'
import { SerialQueue } from '../../common/runtime/queue.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { isKeyFile } from '../config/keys/broker-encryption.ts'
import type { KeyRing, KeyRingOptions } from './key-ring.ts'

/** While a key is missing, checks come this often. So the report ends soon after the fix. */
const AGAIN_MS = 2_000
/** The registration of a broker is one value in the quorum. */
const MAX_REPORTED = 100
const MAX_REASON_CHARS = 400

export class KeyWatch {
  readonly #options: KeyRingOptions
  readonly #rings: () => readonly KeyRing[]
  readonly #checks = new SerialQueue(1)
  #missing: readonly MissingKey[] = []
  #topicsWithoutKey = 0
  #report: (missing: readonly MissingKey[]) => void = () => {}
  #stopChecks = (): void => {}

  /** `rings` returns the rings of the topics of which this broker has a log. */
  constructor(options: KeyRingOptions, rings: () => readonly KeyRing[]) {
    this.#options = options
    this.#rings = rings
  }

  get topicsWithoutKey(): number {
    return this.#topicsWithoutKey
  }

  /** `report` is called after each change, and at once if a key is missing now. */
  onChange(report: (missing: readonly MissingKey[]) => void): void {
    this.#report = report
    if (this.#missing.length > 0) report(this.#missing)
  }

  /** Does nothing while a check is under way. Never rejects. */
  check(): Promise<void> {
    return this.#checks.run(() => this.#check()).catch(() => {})
  }

  close(): void {
    this.#stopChecks()
  }

  async #check(): Promise<void> {
    const { masters, signal } = this.#options
    /** One call answers for all topics with that version of a master key. */
    const asked = new Set<string>()
    const reasons = new Map<string, string>()
    const ask = async (master: string, version: string, call: () => Promise<unknown>): Promise<void> => {
      if (signal.aborted || reasons.has(master) || asked.has(`${master} ${version}`)) return
      asked.add(`${master} ${version}`)
      await call().catch(({ message }: Error) => reasons.set(master, message.slice(0, MAX_REASON_CHARS)))
    }
    const rings = this.#rings()
    const toWrap = new Set(rings.flatMap(({ setting }) => setting.master ?? []))
    for (const { stored, topicId } of rings) {
      for (const key of stored.ofEachVersion) {
        // A file that unwraps also wraps. A key service has a right for each.
        if (isKeyFile(key.master)) toWrap.delete(key.master)
        await ask(key.master, key.masterVersion, () => masters.unwrap(key, topicId))
      }
    }
    for (const master of toWrap) await ask(master, '', () => masters.versionOf(master))
    if (signal.aborted) return
    this.#topicsWithoutKey = rings.filter(
      ({ setting, stored }) =>
        reasons.has(setting.master ?? '') || stored.ofEachVersion.some(({ master }) => reasons.has(master)),
    ).length
    this.#found([...reasons].slice(0, MAX_REPORTED).map(([master, reason]) => ({ master, reason })))
  }

  #found(missing: readonly MissingKey[]): void {
    const { clock, logger } = this.#options
    const namesOf = (keys: readonly MissingKey[]): string[] => keys.map(({ master }) => master).toSorted()
    // A reason may differ with each call. Each report is a write to the quorum.
    if (isDeepStrictEqual(namesOf(missing), namesOf(this.#missing))) return
    this.#missing = missing
    this.#stopChecks()
    if (missing.length === 0) logger.info({}, 'the broker can use all master keys again')
    else {
      logger.error(
        { missing },
        'the broker cannot use a master key. Do not restart it: the data keys in memory keep working',
      )
      this.#stopChecks = repeat(
        clock,
        () => AGAIN_MS,
        () => this.check(),
      )
    }
    this.#report(missing)
  }
}
