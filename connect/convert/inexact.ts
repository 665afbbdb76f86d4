/** The record is good, and its format could hold only a similar value. So it stops its task, and `errors.tolerance` does not skip it. */
export class Inexact extends Error {
  readonly isLasting = true
}
