import { causeOf, classOf, reasonOf } from '../../../client/consumer/error-text.ts'

class PaymentDeclined extends Error {}

const twoAddresses = new AggregateError([new Error('refused ::1'), new Error('refused 127.0.0.1')])
const circular = new Error('again')
circular.cause = circular

test.each([
  [new PaymentDeclined('no funds'), 'PaymentDeclined', 'no funds'],
  [new PaymentDeclined(), 'PaymentDeclined', 'PaymentDeclined'],
  [twoAddresses, 'AggregateError', 'refused ::1; refused 127.0.0.1'],
  [
    new TypeError('fetch failed', { cause: twoAddresses }),
    'TypeError',
    'fetch failed: refused ::1; refused 127.0.0.1',
  ],
  [circular, 'Error', 'again'],
  ['only text', 'Error', 'only text'],
  [undefined, 'Error', 'undefined'],
  [null, 'Error', 'null'],
])('case %#: the class and the reason', (error, name, reason) => {
  expect([classOf(error), reasonOf(error)]).toEqual([name, reason])
})

test('a cause shows only its message, because its other fields may hold secrets', () => {
  const cause = Object.assign(new Error('401'), { headers: { authorization: 'secret' } })
  expect(causeOf(new Error('outer', { cause }))).toBe('401')
  expect(causeOf(new Error('outer', { cause: { password: 'secret' } }))).toBeUndefined()
})
