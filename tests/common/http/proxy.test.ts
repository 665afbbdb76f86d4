import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

import { call } from '../../../common/http/call.ts'
import { agentFor } from '../../../common/http/proxy.ts'
import { outboundProxy } from '../../support/outbound-proxy.ts'

const proxy = await outboundProxy()
const server = createServer((_, response) => response.end('reached'))
await once(server.listen(0, '127.0.0.1'), 'listening')
const { port } = server.address() as AddressInfo
afterAll(() => (proxy.stop(), void server.close()))

test.each([
  ['hooks.example', true],
  ['chat.corp.example', false],
  ['direct.example', false],
  ['localhost', false],
])('a call to %s uses the proxy: %s', async (host, isProxied) => {
  const url = `http://${host}:${port}/`
  const agent = agentFor(url, { url: proxy.url, except: ['.corp.example', 'direct.example'] })
  const { body } = await call(url, {
    agent,
    lookup: (_name, _options, found) => found(null, [{ address: '127.0.0.1', family: 4 }]),
    timeoutMs: 10_000,
    maxBytes: 100,
  })
  expect([String(body), proxy.asked.includes(`${host}:${port}`)]).toEqual(['reached', isProxied])
})
