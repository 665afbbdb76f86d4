import { jest } from '@jest/globals'

import { freshTokens, type Grant } from '../../../common/security/fresh-token.ts'

const LIFETIME_MS = 100_000
let asked: number
let answer: () => Promise<Grant>
let token: () => Promise<string>
const works = async (): Promise<Grant> => ({ token: `token ${asked}`, lifetimeMs: LIFETIME_MS })

beforeEach(async () => {
  jest.useFakeTimers()
  ;[asked, answer] = [0, works]
  token = freshTokens(() => ((asked += 1), answer()))
  expect(await Promise.all([token(), token()])).toEqual(['token 1', 'token 1'])
  jest.advanceTimersByTime(0.7 * LIFETIME_MS)
})
afterEach(() => void jest.useRealTimers())

test('a token is renewed before it expires', async () => {
  expect(await Promise.all([token(), token()])).toEqual(['token 2', 'token 2'])
})

test('while the provider fails, the last token serves until it expires', async () => {
  answer = () => Promise.reject(new Error('down'))
  expect([await token(), await token(), asked]).toEqual(['token 1', 'token 1', 2])
  jest.advanceTimersByTime(0.3 * LIFETIME_MS - 1)
  expect(await token()).toBe('token 1')
  jest.advanceTimersByTime(1)
  await expect(token()).rejects.toThrow('down')
  answer = works
  expect(await token()).toBe('token 5')
})

test('a silent provider delays only the first callers, by a second', async () => {
  const late = Promise.withResolvers<Grant>()
  answer = () => late.promise
  const first = token()
  jest.advanceTimersByTime(1000)
  expect([await first, await token()]).toEqual(['token 1', 'token 1'])
  jest.advanceTimersByTime(0.3 * LIFETIME_MS)
  const waiting = token()
  late.resolve({ token: 'late', lifetimeMs: LIFETIME_MS })
  expect([await waiting, asked]).toEqual(['late', 2])
})
