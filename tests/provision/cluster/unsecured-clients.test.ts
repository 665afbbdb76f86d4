import { mkdirSync, writeFileSync } from 'node:fs'

import { execa } from 'execa'

import { UNSECURED_CLIENTS_FILE, type UnsecuredClient } from '../../../broker/security/unsecured-clients.ts'
import {
  READ_LIST,
  formatUnsecuredClients,
  unsecuredClientsOn,
} from '../../../provision/cluster/unsecured-clients.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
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

test("the lists of a node's extra brokers count, too", async () => {
  const logs = newPath('logs')
  const put = (folder: string, text: string): void => {
    mkdirSync(`${logs}/${folder}`, { recursive: true })
    writeFileSync(`${logs}/${folder}/${UNSECURED_CLIENTS_FILE}`, text)
  }
  const listOf = (id: string): string =>
    JSON.stringify({ clients: [{ ...client(id, 0), lastSeenMs: Date.now() }] })
  const read = async (): Promise<string[]> => {
    const script = READ_LIST.argv.slice(READ_LIST.argv.indexOf('sh') + 1, -2)
    const { stdout } = await execa('sh', [...script, logs, UNSECURED_CLIENTS_FILE])
    const clients = await unsecuredClientsOn([{ ...nodeWith(''), host: new ScriptedHost([[/./, stdout]]) }])
    return clients.map(({ clientId }) => clientId).toSorted()
  }
  put('broker.events-0', 'the partition of a topic')
  expect(await read()).toEqual([])
  put('broker.2001', listOf('third'))
  expect(await read()).toEqual(['third'])
  put('', listOf('first'))
  put('broker.1001', listOf('second'))
  expect(await read()).toEqual(['first', 'second', 'third'])
  put('broker.1001', '{')
  await expect(read()).rejects.toThrow(`logs/broker.1001/${UNSECURED_CLIENTS_FILE} is damaged`)
})
