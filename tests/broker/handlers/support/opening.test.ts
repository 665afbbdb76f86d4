/** Who may open a listener of a secure broker that has no authorizer. security.test.ts has a broker with one. */
import { loadConfig } from '../../../../broker/config/config.ts'
import type { RequestContext } from '../../../../broker/handlers/context.ts'
import { demandRightToOpen } from '../../../../broker/handlers/support/opening.ts'

const KEY = 'security.optional.listeners'
const config = loadConfig({
  'node.id': '1',
  'quorum.connect': 'embedded:x',
  listeners: 'A://:1,B://:2,C://:3,SSL://:4',
  'listener.security.protocol.map': 'A:SSL,B:SSL,C:SSL,SSL:SSL',
  'inter.broker.listener.name': 'SSL',
  'super.users': 'User:root',
  [KEY]: 'A,B',
})

test.each<[string, string | undefined, string | undefined, boolean]>([
  ['shop', undefined, 'A', true],
  ['shop', 'A,B', '', true],
  ['shop', undefined, 'C', false],
  ['shop', '', 'A', false],
  ['shop', '', undefined, false],
  ['root', '', 'C', true],
  ['broker', '', 'C', true],
])('%s changes the optional listeners from %j to %j: %s', (user, current, next, isAllowed) => {
  const context = { config, identity: { user, isBroker: user === 'broker' } } as RequestContext
  const settings = (value?: string) => new Map(value === undefined ? [] : [[KEY, value]])
  const change = (): void => demandRightToOpen(context, settings(current), settings(next))
  if (isAllowed) expect(change).not.toThrow()
  else expect(change).toThrow('only brokers and the users in super.users may')
})
