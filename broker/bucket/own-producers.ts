/** A restored cluster counts its producers from above the largest id in its logs. It must stay below the ids of copied batches. */
import { COPIED_PRODUCERS } from '../../common/mirror.ts'

export function largerOwnId(most: number, producerId: number): number {
  return producerId < COPIED_PRODUCERS ? Math.max(most, producerId) : most
}
