export interface Purchase {
  readonly id: string
  readonly customer: string
  readonly cents: number
  readonly at: number
}

/** A line of a writer's stdin. It has one key, and so one partition. */
export interface Batch {
  readonly cart: string
  readonly purchases: readonly Purchase[]
}
