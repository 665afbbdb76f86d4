import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'

import { parseAddress } from '../../../client/address.ts'
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { saltOf } from '../../../console/visitors/scram-salt.ts'
import { BrokerProxy } from '../../support/broker-proxy.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { startBroker } from '../../support/start-broker.ts'
import { WireClient } from '../../support/wire-client.ts'

test('while one broker is silent, the next one names the salt and gets no request that needs a login', async () => {
  const broker = await startBroker({ overrides: saslSettings() })
  const admin = WireClient.secure([broker.address], { login: ADMIN })
  const proxy = await new BrokerProxy('console').start()
  const silent = createServer((socket) => socket.resume().on('error', () => {}))
  try {
    await admin.setPassword('ann', 'sesame')
    proxy.target = parseAddress(broker.address).port
    await once(silent.listen(0, '127.0.0.1'), 'listening')
    const bootstrap = [(silent.address() as AddressInfo).port, proxy.port].map((port) => `127.0.0.1:${port}`)
    const options = { bootstrap, clientId: 'console', connectTimeoutMs: 2500 }
    const login = { mechanism: 'SCRAM-SHA-512', user: 'ann', password: 'sesame' } as const
    expect(await saltOf(options, login, new AbortController().signal)).not.toBe('')
    expect(proxy.requests).not.toContain(Metadata.key)
  } finally {
    silent.close()
    proxy.stop()
    await admin.close()
    await broker.stop()
  }
})
