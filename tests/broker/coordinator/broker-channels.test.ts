import { BrokerChannels } from '../../../broker/coordinator/broker-channels.ts'
import { Heartbeat } from '../../../common/protocol/apis/heartbeat.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { ImageSource } from '../../support/image-source.ts'

describe('channels to other brokers', () => {
  let metadata: ImageSource
  let channels: BrokerChannels
  /** Connections that were opened or closed, and requests that were sent, in order. */
  let events: string[]

  beforeEach(() => {
    metadata = new ImageSource()
    metadata.setBrokers(1, 2)
    events = []
    channels = new BrokerChannels({
      metadata,
      connect: ({ id }) => {
        events.push(`open ${id}`)
        return {
          request: (api) => {
            events.push(`${api.name} ${id}`)
            return Promise.resolve({} as never)
          },
          close: () => {
            events.push(`close ${id}`)
            return Promise.resolve()
          },
        }
      },
    })
  })

  function ask(brokerId: number): Promise<unknown> {
    return channels.request(brokerId, Heartbeat, 4, { groupId: 'g', generationId: 1, memberId: 'm' }, 1000)
  }

  test('one connection serves all requests to a broker', async () => {
    await ask(2)
    await ask(2)
    await ask(1)
    expect(events).toEqual(['open 2', 'Heartbeat 2', 'Heartbeat 2', 'open 1', 'Heartbeat 1'])
  })

  test('a request to an unregistered broker fails with BROKER_NOT_AVAILABLE', async () => {
    await expect(ask(7)).rejects.toThrow(new KafkaError('BROKER_NOT_AVAILABLE', 'broker 7 is not registered'))
    expect(events).toEqual([])
  })

  test('a connection closes when its broker disappears, and a new one opens when it returns', async () => {
    await ask(2)
    metadata.setBrokers(1)
    expect(events).toEqual(['open 2', 'Heartbeat 2', 'close 2'])
    metadata.setBrokers(1, 2)
    await ask(2)
    expect(events.slice(3)).toEqual(['open 2', 'Heartbeat 2'])
  })

  test('close() ends all connections, and later requests fail', async () => {
    await ask(1)
    await channels.close()
    expect(events.at(-1)).toBe('close 1')
    await expect(ask(1)).rejects.toThrow('is not registered')
  })
})
