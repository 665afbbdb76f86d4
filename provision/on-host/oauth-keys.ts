/** Fetches the keys of identity providers as the broker does. It reads the sources on stdin, and prints why each has failed, or null. */
import { fetchKeys, type KeySource } from '../../broker/security/sasl/oauth-bearer.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { readQuestion } from './given-settings.ts'

export type KeysQuestion = readonly (Omit<KeySource, 'url' | 'clock' | 'signal'> & { readonly url: string })[]

const failures = ((await readQuestion()) as KeysQuestion).map((source) =>
  fetchKeys({
    ...source,
    url: new URL(source.url),
    clock: systemClock,
    signal: new AbortController().signal,
  }).then(
    () => null,
    ({ message, code }: NodeJS.ErrnoException) => message || String(code),
  ),
)
console.log(JSON.stringify(await Promise.all(failures)))
