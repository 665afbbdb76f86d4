/**
 * Carries out one request of bucket-requests.ts on a host. Reads a BucketQuestion as JSON from stdin, and prints the Prefix.
 * Kits of other releases call it, so fields may only be added.
 */
import { answer, storeOf, type BucketRequest } from './bucket-requests.ts'
import { readQuestion, withGivenFiles, type GivenSettings } from './given-settings.ts'
import { printOutcome } from './open-quorum.ts'

export interface BucketQuestion extends GivenSettings {
  readonly request: BucketRequest
}

await printOutcome(async () => {
  const { request, ...given } = (await readQuestion()) as BucketQuestion
  return withGivenFiles(given, (settings) => answer(storeOf(settings), request))
})
