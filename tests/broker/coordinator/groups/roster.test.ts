import type { JoinMessage, Protocol } from '../../../../broker/coordinator/groups/messages.ts'
import { newMember, Roster } from '../../../../broker/coordinator/groups/roster.ts'
import * as fc from '../../../support/fast-check.ts'

const NAMES = ['a', 'bb', 'ccc']
const protocolsOf = (names: string[], bytes = 0): Protocol[] =>
  names.map((name) => ({ name, metadata: Buffer.alloc(bytes) }))
const change = fc.record({
  id: fc.constantFrom('x', 'y', 'z'),
  names: fc.shuffledSubarray(NAMES),
  bytes: fc.nat(9),
})

test('knows its common protocols and its memory after any joins, changes and departures', () => {
  const life = fc.property(fc.array(change, { maxLength: 30, size: 'max' }), (changes) => {
    const roster = Object.assign(new Roster(), { protocolType: 'consumer' })
    for (const { id, names, bytes } of changes) {
      const [member, protocols] = [roster.get(id), protocolsOf(names, bytes)]
      if (member === undefined)
        roster.add(
          newMember(id, {
            instanceId: null,
            clientId: '',
            protocols: protocols as readonly Protocol[],
          } as JoinMessage),
        )
      else if (names.length === 0) roster.remove(member)
      else roster.setProtocols(member, protocols)
      const allKnow = (name: string): boolean =>
        roster.all().every((each) => each.protocols.some((one) => one.name === name))
      expect(NAMES.filter((name) => roster.agreesWith('consumer', protocolsOf([name])))).toEqual(
        NAMES.filter(allKnow),
      )
      const fresh = new Roster()
      for (const each of roster.all()) fresh.add(each)
      expect(roster.bytes).toBe(fresh.bytes)
    }
  })
  expect(() => fc.assert(life)).not.toThrow()
})
