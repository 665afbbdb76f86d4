import { cooperativeStickyAssignor, roundRobinAssignor } from '../../../client/consumer/group/assignors.ts'
import { consumerOptionsOf, settingsOf } from '../../../client/consumer/options.ts'
import { ClientProperties } from '../../../client/properties.ts'

const optionsOf = (properties: Record<string, string>) =>
  consumerOptionsOf(new ClientProperties(Object.entries(properties)))

test("Java's names become options, and absent ones leave the defaults", () => {
  const options = optionsOf({
    'group.id': 'g',
    'group.protocol': 'CONSUMER',
    'isolation.level': 'read_committed',
    'auto.offset.reset': 'by_duration:P1DT1H1M1.5S',
    'partition.assignment.strategy':
      'org.apache.kafka.clients.consumer.RoundRobinAssignor, cooperative-sticky',
    'key.deserializer': 'ignored',
  })
  expect(options).toEqual({
    groupId: 'g',
    groupProtocol: 'consumer',
    readCommitted: true,
    autoOffsetReset: { agoMs: 90_061_500 },
    assignors: [roundRobinAssignor, cooperativeStickyAssignor],
  })
  expect(settingsOf(options)).toMatchObject({ maxPollRecords: 500 })
})

test.each([
  ['auto.offset.reset', 'smallest', 'It must be earliest, latest, none'],
  ['auto.offset.reset', 'by_duration:P', 'such as by_duration:PT1H'],
  ['partition.assignment.strategy', 'com.example.Mine', 'It must be one of RangeAssignor'],
  ['max.poll.records', '0', 'It must be at least 1'],
  ['heartbeat.interval.ms', '45000', 'must be shorter than the session timeout'],
  ['group.id', ' ', 'groupId is empty'],
])('%s=%s is refused', (key, value, message) => {
  expect(() => settingsOf(optionsOf({ [key]: value }))).toThrow(message)
})
