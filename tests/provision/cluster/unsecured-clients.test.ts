import type { UnsecuredClient } from '../../../broker/security/unsecured-clients.ts'
import { formatUnsecuredClients, unsecuredClientsOn } from '../../../provision/cluster/unsecured-clients.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'

const HOUR_MS = 3_600_000
/** The hosts' clock is years behind the clock of this machine. */
const HOST_MS = Date.parse('2020-01-01T00:00:00Z')

function client(clientId: string, hoursAgo: number, library = 'librdkafka 2.3.0'): UnsecuredClient {
  const lastSeenMs = HOST_MS - hoursAgo * HOUR_MS
  return { address: '192.168.100.200', clientId, library, lacks: ['TLS', 'login'], lastSeenMs }
}

/** The host answers only if the list is read as user kafka. */
function nodeWith(list: readonly UnsecuredClient[] | string): Node {
  const text = typeof list === 'string' ? list : JSON.stringify({ clients: list })
  const host = new ScriptedHost([[/runuser --user kafka/, `${HOST_MS / 1_000}\n${text}`]])
  return { host, inventory: { id: 1 } as Node['inventory'] }
}

test("the brokers' lists become one table of the last 24 hours, by the hosts' own clocks", async () => {
  const clients = await unsecuredClientsOn([
    nodeWith([client('shop', 2), client('nightly', 23, ''), client('gone', 25)]),
    nodeWith([client('shop', 0)]),
    nodeWith(''),
  ])
  expect(formatUnsecuredClients(clients, Date.now()).split('\n')).toEqual([
    'address          client id  library           lacks       seen',
    '192.168.100.200  shop       librdkafka 2.3.0  TLS, login  now',
    '192.168.100.200  nightly    -                 TLS, login  23h ago',
  ])
})

test('a damaged list does not count as empty', async () => {
  await expect(unsecuredClientsOn([nodeWith('{"clients":[')])).rejects.toThrow(/is damaged.*restart --node 1/)
})

test("clients' texts can neither control the terminal nor fill it", () => {
  const text = `\u001B[8m\r\n\u202E\u009B${'x'.repeat(500)}`
  const clients = Array.from({ length: 1_000 }, () => client(text, 12, text))
  const lines = formatUnsecuredClients(clients, HOST_MS).split('\n')
  expect(lines).toHaveLength(22)
  for (const line of lines) expect(line).toMatch(/^[ -~…]{1,80}$/)
})
