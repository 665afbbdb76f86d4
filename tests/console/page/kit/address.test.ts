import { addressOf, href } from '../../../../console/page/kit/address.ts'

test.each(['', '..', '/?#%&=+', '%zz', 'a\nb\0', '\u202e😀', '__proto__'])(
  'an address keeps the name %j',
  (name) => {
    const { path, params } = addressOf(
      new URL(href(['groups', name], { filter: name }), 'http://localhost/kafka/').hash,
    )
    expect(path).toEqual(['groups', name])
    expect(params.get('filter')).toBe(name)
  },
)

test('an address that was cut or mistyped does not throw', () => {
  expect(addressOf('#/topics/%E0%A4').path).toEqual(['topics', '%E0%A4'])
  expect(addressOf('#other').path).toEqual([])
})
