/** The ids that one broker has given out, collected from its answers. */
import { ZERO_UUID } from '../../common/protocol/schema.ts'

export class Scene {
  readonly #topicIds = new Map<string, string>()
  readonly #topicNames = new Map<string, string>()
  readonly #tokens = new Map<unknown, Buffer>()
  /** The latest id of each kind in an answer: "producerId", "memberId", "sessionId", "generationId". */
  readonly #latest = new Map<string, unknown>()

  /** The id of a topic, from an answer that had both its name and its id. */
  topicId(name: string): string {
    const id = this.#topicIds.get(name)
    if (id === undefined) throw new Error(`no answer has told the id of the topic ${name}`)
    return id
  }

  topicName(id: string): string | undefined {
    return this.#topicNames.get(id)
  }

  /** The HMAC of the owner's latest delegation token. If the owner has none, no token has the result. */
  tokenOf(owner: string): Buffer {
    return this.#tokens.get(owner) ?? Buffer.alloc(64)
  }

  #number(field: string): number {
    const value = this.#latest.get(field)
    if (typeof value !== 'number') throw new Error(`no answer has told a ${field}`)
    return value
  }

  get producerId(): number {
    return this.#number('producerId')
  }

  get sessionId(): number {
    return this.#number('sessionId')
  }

  get generationId(): number {
    return this.#number('generationId')
  }

  /** The member epoch of the last answer that had one. */
  get memberEpoch(): number {
    return this.#number('memberEpoch')
  }

  /** The producer epoch of the last answer that had one. */
  get producerEpoch(): number {
    return this.#number('producerEpoch')
  }

  get memberId(): string {
    const value = this.#latest.get('memberId')
    if (typeof value !== 'string') throw new Error('no answer has told a memberId')
    return value
  }

  /** Collects the ids of a decoded answer, at any depth. */
  learn(value: unknown): void {
    if (Array.isArray(value)) return value.forEach((item) => this.learn(item))
    if (value === null || typeof value !== 'object' || Buffer.isBuffer(value)) return
    const struct = value as Record<string, unknown>
    const name = struct['name'] ?? struct['topic']
    const id = struct['topicId']
    if (typeof name === 'string' && name !== '' && typeof id === 'string' && id !== ZERO_UUID) {
      this.#topicIds.set(name, id)
      this.#topicNames.set(id, name)
    }
    const hmac = struct['hmac']
    if (Buffer.isBuffer(hmac) && hmac.length > 0) this.#tokens.set(struct['principalName'], hmac)
    const epoch = struct['producerEpoch']
    if (typeof epoch === 'number' && epoch >= 0) this.#latest.set('producerEpoch', epoch)
    const memberEpoch = struct['memberEpoch']
    if (typeof memberEpoch === 'number' && memberEpoch > 0) this.#latest.set('memberEpoch', memberEpoch)
    for (const [field, part] of Object.entries(struct)) {
      if (IDS.has(field) && part !== -1 && part !== 0 && part !== '') this.#latest.set(field, part)
      this.learn(part)
    }
  }
}

const IDS: ReadonlySet<string> = new Set(['producerId', 'memberId', 'sessionId', 'generationId'])
