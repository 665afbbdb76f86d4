import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

import { jest } from '@jest/globals'

import { aborted } from '../../../common/runtime/aborted.ts'
import { defineSource } from '../../../connect/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { RestClient } from '../support/rest-client.ts'
import { AS_TEXT, WorkerScene } from '../support/worker-scene.ts'

const scene = new WorkerScene()
afterAll(() => jest.restoreAllMocks())

const now = Date.now
let frozenMs = 0

/** A process that wakes sees only that the time has jumped. */
function freeze(): void {
  frozenMs += 120_000
  jest.spyOn(Date, 'now').mockImplementation(() => now() + frozenMs)
}

const workersOf = (name: string) => ({
  'group.id': name,
  'session.timeout.ms': '60000',
  'offset.flush.interval.ms': '600000',
})

async function warningOf(rest: RestClient, name: string): Promise<string> {
  const read = async (): Promise<string> => JSON.stringify(await rest.tasks(name))
  await waitUntil(async () => (await read()).includes('connector dismiss'), `${name} has a lasting warning`)
  return read()
}

test('a source that wakes drops what it has read, and warns of the records that it was sending', async () => {
  const woken = Promise.withResolvers<void>()
  let starts = 0
  const plugin = defineSource({
    name: 'Sleepy',
    isExact: () => true,
    async *read({ connector: topic, signal }) {
      yield { topic, offset: { starts }, value: `start ${(starts += 1)}` }
      await (starts > 1 ? aborted(signal) : woken.promise)
      yield { topic, value: 'stale' }
    },
  })
  const { rest } = await scene.worker(
    'distributed',
    { ...workersOf('sources'), 'exactly.once.source.support': 'disabled' },
    [plugin],
  )
  await rest.put('sleepy', { 'connector.class': 'Sleepy', ...AS_TEXT })
  await scene.values('sleepy', 1)
  freeze()
  woken.resolve()
  expect(await scene.values('sleepy', 2)).toEqual(['start 1', 'start 2'])
  expect(await warningOf(rest, 'sleepy')).toMatch(/stalled for 1\d\d s.*exactly\.once\.source\.support/)
})

test('an HTTP sink that wakes names the offsets of the requests that may have come late', async () => {
  await using server = createServer((request, response) => {
    freeze()
    request.resume().on('end', () => response.setHeader('connection', 'close').end())
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  await scene.produce('hooks', ['a'])
  const { rest } = await scene.worker('distributed', workersOf('sinks'))
  await rest.put('hooks', {
    'connector.class': 'io.aiven.kafka.connect.http.HttpSinkConnector',
    'http.url': `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    'http.authorization.type': 'none',
    topics: 'hooks',
    ...AS_TEXT,
  })
  expect(await warningOf(rest, 'hooks')).toMatch(/stalled for 1\d\d s.*hooks-0 to 0/)
})
