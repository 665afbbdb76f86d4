/** Where a record is in Kafka. */
export interface Place {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** A failure that needs a person. It ends the application, whatever `onError` says. */
export class StreamsError extends Error {
  override readonly name = 'StreamsError'
  /** The input record that has caused the failure, if one has. */
  declare readonly place?: Place

  constructor(message: string, { place, ...options }: ErrorOptions & { place?: Place | undefined } = {}) {
    super(message, options)
    if (place !== undefined)
      this.place = { topic: place.topic, partition: place.partition, offset: place.offset }
  }
}

/** A serde of `brokerkit/schemas` has lacked a schema. That is never the fault of a record. */
export function lacksSchema(error: unknown): error is Error {
  return (error as Error | undefined)?.name === 'NotPreparedError'
}

export function placeText({ topic, partition, offset }: Place): string {
  return `topic ${topic}, partition ${partition}, offset ${offset}`
}

/** The message of anything that was thrown, as a sentence. */
export function reasonOf(error: unknown): string {
  const { message = error } = Object(error) as { message?: unknown }
  return String(message).replace(/[^.!?]$/, '$&.')
}

/** A wrong timestamp may be beyond the range of a Date. */
export function timeText(ms: number): string {
  return new Date(ms).toJSON() ?? String(ms)
}

/** The store is restoring or committing a large change, or another process has it. A later try may succeed. */
export class StoreUnavailableError extends Error {
  override readonly name = 'StoreUnavailableError'
}
