import { hostname } from 'node:os'
import { type Config, loadConfig } from '../../../broker/config/config.ts'

function load(more: Record<string, string>): Config {
  return loadConfig({ 'node.id': '1', 'quorum.connect': 'a:2379', ...more })
}

describe('listeners', () => {
  test('advertise the address that they bind', () => {
    expect(load({ listeners: 'PLAINTEXT://10.0.1.11:9092' }).listeners).toEqual([
      {
        name: 'PLAINTEXT',
        securityProtocol: 'PLAINTEXT',
        host: '10.0.1.11',
        port: 9092,
        advertisedHost: '10.0.1.11',
        advertisedPort: 9092,
      },
    ])
  })

  test('bind every address and advertise the host name if no host is given', () => {
    expect(load({}).listeners[0]).toMatchObject({ host: '', port: 9092, advertisedHost: hostname() })
  })

  test('have no advertised port yet if the port is 0', () => {
    expect(load({ listeners: 'PLAINTEXT://127.0.0.1:0' }).listeners[0]).toMatchObject({
      port: 0,
      advertisedPort: undefined,
    })
  })

  test('may advertise another address than they bind', () => {
    const config = load({
      listeners: 'CLIENTS://0.0.0.0:9092,BROKERS://[::1]:9093',
      'advertised.listeners': 'CLIENTS://kafka.example.org:19092',
      'listener.security.protocol.map': 'CLIENTS:PLAINTEXT,BROKERS:PLAINTEXT',
      'inter.broker.listener.name': 'BROKERS',
    })
    expect(config.listeners).toMatchObject([
      {
        name: 'CLIENTS',
        host: '0.0.0.0',
        port: 9092,
        advertisedHost: 'kafka.example.org',
        advertisedPort: 19_092,
      },
      { name: 'BROKERS', host: '::1', port: 9093, advertisedHost: '::1', advertisedPort: 9093 },
    ])
    expect(config.interBrokerListener).toBe('BROKERS')
  })

  test('accept names and protocols in any letter case', () => {
    expect(load({ listeners: 'plaintext://a:1' }).listeners[0]!.name).toBe('PLAINTEXT')
    const config = load({
      listeners: 'PLAINTEXT://a:1,INTERNAL://a:2',
      'advertised.listeners': 'Plaintext://b:1',
      'listener.security.protocol.map': 'internal:plaintext',
      'inter.broker.listener.name': 'Internal',
    })
    expect(config.listeners).toMatchObject([
      { name: 'PLAINTEXT', advertisedHost: 'b' },
      { name: 'internal', securityProtocol: 'PLAINTEXT' },
    ])
    expect(config.interBrokerListener).toBe('internal')
  })

  test('ignore the listeners in controller.listener.names', () => {
    const config = load({
      listeners: 'PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093',
      'advertised.listeners': 'PLAINTEXT://a:9092,CONTROLLER://a:9093',
      'controller.listener.names': 'controller',
    })
    expect(config.listeners.map(({ name }) => name)).toEqual(['PLAINTEXT'])
  })

  test('use PLAINTEXT between brokers if it exists, otherwise the first listener', () => {
    const protocols = { 'listener.security.protocol.map': 'EXTERNAL:PLAINTEXT,OTHER:PLAINTEXT' }
    expect(load({ ...protocols, listeners: 'EXTERNAL://a:1,PLAINTEXT://a:2' }).interBrokerListener).toBe(
      'PLAINTEXT',
    )
    expect(load({ ...protocols, listeners: 'EXTERNAL://a:1,OTHER://a:2' }).interBrokerListener).toBe(
      'EXTERNAL',
    )
  })

  test('may bind 0.0.0.0 without an advertised address if another listener has one', () => {
    const config = load({
      listeners: 'PLAINTEXT://0.0.0.0:1,LOCAL://0.0.0.0:2',
      'advertised.listeners': 'PLAINTEXT://a:1',
      'listener.security.protocol.map': 'LOCAL:PLAINTEXT',
    })
    expect(config.listeners[1]).toMatchObject({ name: 'LOCAL', advertisedHost: hostname() })
  })

  test('come from the old keys host.name and port if listeners is not set, with a warning', () => {
    const config = loadConfig('node.id=1\nquorum.connect=a:2379\nhost.name=127.0.0.1\nport=9192')
    expect(config.listeners).toMatchObject([{ host: '127.0.0.1', port: 9192, advertisedHost: '127.0.0.1' }])
    expect(config.warnings).toEqual(
      ['3: host.name', '4: port'].map(
        (key) =>
          `server.properties:${key} is an older key, which still works; write listeners=PLAINTEXT://127.0.0.1:9192`,
      ),
    )
    expect(
      load({ 'advertised.host.name': 'kafka.example.org', 'advertised.port': '19092' }).listeners,
    ).toMatchObject([{ host: '', port: 9092, advertisedHost: 'kafka.example.org', advertisedPort: 19_092 }])
    const given = load({ listeners: 'PLAINTEXT://a:1', port: '2' })
    expect(given.listeners).toMatchObject([{ host: 'a', port: 1 }])
    expect(given.warnings).toEqual([expect.stringContaining('port has no effect: use listeners and')])
  })

  test.each([
    [{ port: 'many' }, 'server.properties: port=many: must be a whole number'],
    [{ listeners: '' }, 'listeners: must name at least one'],
    [{ listeners: '10.0.1.11:9092' }, '"10.0.1.11:9092" must be NAME://host:port'],
    [{ listeners: 'PLAINTEXT://a:99999' }, '"PLAINTEXT://a:99999" must be NAME://host:port'],
    [{ listeners: 'PLAINTEXT://a:1,PLAINTEXT://b:2' }, 'two listeners named PLAINTEXT'],
    [
      {
        listeners: 'PLAINTEXT://a:1,OTHER://a:1',
        'listener.security.protocol.map': 'OTHER:PLAINTEXT',
      },
      'PLAINTEXT and OTHER both use port 1',
    ],
    [
      { listeners: 'PLAINTEXT://0.0.0.0:9092' },
      'nobody can connect to 0.0.0.0; give the address that clients reach',
    ],
    [
      { 'advertised.listeners': 'OTHER://a:1' },
      'advertised.listeners: OTHER is not a defined listener; listeners has PLAINTEXT',
    ],
    [
      { 'inter.broker.listener.name': 'OTHER' },
      'inter.broker.listener.name: OTHER is not a defined listener',
    ],
    [{ listeners: 'TLS://a:1' }, 'listeners: TLS has no security protocol; add TLS:PLAINTEXT'],
    [
      { listeners: 'SSL://a:1', 'listener.security.protocol.map': 'SSL:TLS' },
      'SSL:TLS is unknown; the protocols are PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL',
    ],
    [
      { listeners: 'CONTROLLER://a:1', 'controller.listener.names': 'CONTROLLER' },
      'listeners: must name at least one for clients',
    ],
    [{ 'listener.security.protocol.map': 'A' }, '"A" must be NAME:PROTOCOL'],
  ])('%j is refused', (settings, message) => {
    expect(() => load(settings)).toThrow(message)
  })
})
