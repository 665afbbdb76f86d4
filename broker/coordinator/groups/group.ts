/**
 * The state machine of a group that can change its kind. It is either a classic group or a consumer group. It changes
 * when a member of the other protocol joins an empty group, and during a migration (`migration.ts`).
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { ClassicGroup } from './classic-group.ts'
import { ConsumerGroup } from './consumer/consumer-group.ts'
import { checkHeartbeat } from './consumer/heartbeat-rules.ts'
import { failedHeartbeat } from './consumer/heartbeats.ts'
import { JOIN_EPOCH } from './consumer/member.ts'
import { ConsumerRoster } from './consumer/roster.ts'
import type { MixedGroupSettings } from './consumer/settings.ts'
import type { Action, ConsumerHeartbeatMessage, Message } from './messages.ts'
import { toClassicRoster, toConsumerRoster } from './migration.ts'
import { Outbox } from './outbox.ts'
import { Roster } from './roster.ts'
import type { StoredState } from './stored-state.ts'

export class Group {
  readonly id: string
  readonly #settings: MixedGroupSettings
  /** Both machines share one outbox, so that the outcome of a store never reaches the wrong machine. */
  readonly #out = new Outbox((record) => !this.#machine.has(record))
  #machine: ClassicGroup | ConsumerGroup

  /** Creates a new group, or restores one from the log under a new coordinator. */
  constructor(id: string, settings: MixedGroupSettings, stored?: StoredState) {
    this.id = id
    this.#settings = settings
    if (stored?.kind === 'consumer') {
      this.#machine = new ConsumerGroup(id, settings, ConsumerRoster.fromStored(stored.value), this.#out)
    } else if (stored?.kind === 'classic') {
      this.#machine = ClassicGroup.restore(id, settings, stored.value, this.#out)
    } else {
      this.#machine = new ClassicGroup(id, settings, new Roster(), this.#out)
    }
  }

  /** The current state machine. */
  get machine(): ClassicGroup | ConsumerGroup {
    return this.#machine
  }

  /** Processes one message at `nowMs` (wall clock). Returns the actions to carry out, in order. */
  step(message: Message, nowMs: number): readonly Action[] {
    try {
      const before = this.#adapt(message, nowMs)
      const actions = [...before, ...this.#machine.step(message, nowMs)]
      return [...actions, ...this.#downgrade(message, nowMs)]
    } catch (error) {
      if (message.kind !== 'consumer-heartbeat' || !(error instanceof KafkaError)) throw error
      this.#out.reply(message.ticket, failedHeartbeat(error.error, error.detail ?? null))
      return this.#out.take()
    }
  }

  /** Changes the group to the kind that the message needs, if that is possible. */
  #adapt(message: Message, nowMs: number): readonly Action[] {
    const machine = this.#machine
    if (message.kind === 'consumer-heartbeat' && machine instanceof ClassicGroup) {
      return this.#becomeConsumer(machine, message, nowMs)
    }
    const comesNew = message.kind === 'join' && message.memberId === ''
    if (comesNew && machine instanceof ConsumerGroup && machine.state === 'Empty') {
      this.#out.carry(machine.tombstones())
      this.#out.store([], () => {})
      this.#out.cancelTimers()
      this.#machine = new ClassicGroup(this.id, this.#settings, new Roster(), this.#out)
      return this.#out.take()
    }
    return []
  }

  /**
   * Throws a KafkaError, before anything has changed, if the group cannot become a consumer group or would then
   * refuse the member.
   */
  #becomeConsumer(
    machine: ClassicGroup,
    message: ConsumerHeartbeatMessage,
    nowMs: number,
  ): readonly Action[] {
    const { consumer } = this.#settings
    checkHeartbeat(message, consumer)
    if (message.memberEpoch !== JOIN_EPOCH) {
      const what = machine.isBlank ? 'not found' : 'is not a consumer group'
      throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${this.id} ${what}.`)
    }
    const roster =
      machine.state === 'Empty'
        ? new ConsumerRoster()
        : toConsumerRoster(this.id, machine.roster, machine.state !== 'Stable', this.#settings)
    if (roster.size >= consumer.maxSize) {
      throw new KafkaError(
        'GROUP_MAX_SIZE_REACHED',
        `The consumer group has reached its maximum capacity of ${consumer.maxSize} members.`,
      )
    }
    if (!machine.isBlank) this.#out.carry(machine.tombstones())
    const retired = machine.retire(nowMs)
    this.#out.cancelTimers()
    this.#machine = new ConsumerGroup(this.id, this.#settings, roster, this.#out)
    return [...retired, ...this.#machine.step({ kind: 'resume' }, nowMs)]
  }

  /**
   * Changes the group to a classic group when only classic-protocol members are left. The members have to join again,
   * because partitions may be free now. They continue without a rebalance only if this follows a join that left the
   * group stable.
   */
  #downgrade(message: Message, nowMs: number): readonly Action[] {
    const machine = this.#machine
    if (!(machine instanceof ConsumerGroup) || !machine.canBecomeClassic || machine.state === 'Dead')
      return []
    const rebalances = message.kind !== 'join' || machine.state !== 'Stable'
    const roster = toClassicRoster(machine.roster, this.#settings.consumer.topics())
    this.#out.carry(machine.tombstones())
    this.#out.store(
      [{ kind: 'classic', value: roster.toStored(nowMs, (member) => member.assignment) }],
      () => {},
    )
    this.#out.cancelTimers()
    const classic = new ClassicGroup(this.id, this.#settings, roster, this.#out)
    this.#machine = classic
    return classic.step({ kind: 'resume', ...(rebalances ? { rebalances } : {}) }, nowMs)
  }
}
