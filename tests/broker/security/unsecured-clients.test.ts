import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { silentLogger } from '../../../common/runtime/logger.ts'
import {
  parseUnsecuredClients,
  UNSECURED_CLIENTS_FILE,
  type UnsecuredClient,
  UnsecuredClients,
} from '../../../broker/security/unsecured-clients.ts'
import { nodeFiles } from '../../../broker/storage/files.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const clock = new ManualClock()
const SHOP = { address: '10.0.0.1', clientId: 'shop', library: '', lacks: ['TLS'] } as const
let directory: string
beforeEach(() => mkdirSync((directory = newPath('logs'))))

/** One run of a broker. Resolves with the content of the file afterwards. */
async function run(work: (list: UnsecuredClients) => unknown): Promise<UnsecuredClient[]> {
  const list = new UnsecuredClients({ directory, files: nodeFiles, clock, logger: silentLogger })
  work(list)
  await list.close()
  return parseUnsecuredClients(readFileSync(`${directory}/${UNSECURED_CLIENTS_FILE}`, 'utf8'))
}

test('the list survives a restart, with the time at which each client was last seen', async () => {
  await run((list) => {
    const seeAgain = list.add(SHOP)
    clock.advance(500)
    seeAgain()
  })
  const lastSeenMs = clock.now()
  clock.advance(1000)
  expect(await run(() => {})).toEqual([{ ...SHOP, lastSeenMs }])
})

test("brokers and the kit are left out, and clients' texts are safe to print", async () => {
  const clients = await run((list) => {
    for (const clientId of ['broker-2', 'brokerkit-probe', '\x1b[2J'.padEnd(500, 'x')])
      list.add({ ...SHOP, clientId })
  })
  expect(clients.map(({ clientId }) => clientId)).toEqual(['?[2J'.padEnd(100, 'x')])
})

test('the latest 1,000 clients replace a damaged file', async () => {
  writeFileSync(`${directory}/${UNSECURED_CLIENTS_FILE}`, '{"clients":[null]}')
  const clients = await run((list) => {
    for (let count = 0; count < 1500; count += 1) list.add({ ...SHOP, clientId: `${count}` })
  })
  expect(clients).toHaveLength(1000)
  expect(Math.min(...clients.map(({ clientId }) => Number(clientId)))).toBe(500)
})
