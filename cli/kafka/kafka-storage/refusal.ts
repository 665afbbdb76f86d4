/** A failure that kafka-storage prints without the name of an exception. */
export class Refusal extends Error {
  override readonly name = 'Refusal'
}
