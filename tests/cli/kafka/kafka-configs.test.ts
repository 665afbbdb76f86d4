/** What the recorded answers of Kafka's tools cannot show of kafka-configs and kafka-acls: our options, and secrets. */
import { writeFileSync } from 'node:fs'

import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { type Output, runOurs } from '../harness/in-process.ts'

const SECRET = 'planted'
const newPath = tempFolder()
let broker: BrokerProcess

const run = (line: string, stdin?: string): Promise<Output> =>
  runOurs(`${line} --bootstrap-server ${broker.address}`, { stdin })
const json = async (line: string): Promise<unknown> => JSON.parse((await run(`${line} --output json`)).stdout)

beforeAll(async () => {
  broker = await startBroker({
    overrides: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    },
  })
})
afterAll(() => broker.stop())

describe('kafka-configs', () => {
  test('prints settings, quotas and users as JSON', async () => {
    const file = newPath('password')
    writeFileSync(file, 'SCRAM-SHA-512=password=a[b],c\n')
    await run('kafka-configs --alter --broker-defaults --add-config log.retention.ms=3600000')
    await run('kafka-configs --alter --user alice --add-config producer_byte_rate=1024')
    await run(`kafka-configs --alter --user alice --add-config-file ${file}`)
    expect(await json('kafka-configs --describe --broker-defaults')).toMatchObject([
      { type: 'broker', name: '', entries: [{ name: 'log.retention.ms', value: '3600000' }] },
    ])
    expect(await json('kafka-configs --describe --user alice')).toEqual({
      quotas: [{ entity: { user: 'alice' }, values: { producer_byte_rate: 1024 } }],
      users: [{ name: 'alice', credentials: [{ mechanism: 'SCRAM-SHA-512', iterations: 4096 }] }],
    })
    expect(await json('kafka-configs --describe --topic absent')).toEqual([])
  })

  test.each([
    `--user bob --add-config SCRAM-SHA-256=password=${SECRET}`,
    `--user bob --add-config SCRAM-SHA-256=[${SECRET}]`,
    `--user bob --add-config SCRAM-SHA-256=[iterations=99999999,password=${SECRET}]`,
    `--user bob --add-config SCRAM-SHA-256=[password=${SECRET}[1]]`,
    `--user bob --add-config SCRAM-SHA-256=[password=a],${SECRET}!=b]`,
    `--user bob --add-config SCRAM-SHA-256=[password=${SECRET}] --command-config /absent`,
    `--topic absent --add-config=ssl.key.password=${SECRET}`,
    `--topic absent --add-config ssl.key.password=my ${SECRET}`,
  ])('the refusal of %s does not show the password', async (args) => {
    const { stdout, stderr, code } = await run(`kafka-configs --alter ${args}`)
    expect({ stdout, code }).toEqual({ stdout: '', code: 1 })
    expect(stderr).not.toContain(SECRET)
    expect(await json('kafka-configs --describe --user bob')).toEqual({ quotas: [], users: [] })
  })

  test('sets no password if another change of the call is wrong', async () => {
    const { stderr } = await run(
      'kafka-configs --alter --user dora --add-config SCRAM-SHA-256=[password=a] --delete-config SCRAM-SHA-512',
    )
    expect(stderr).toBe('Invalid config(s): SCRAM-SHA-512\n')
    expect(await json('kafka-configs --describe --user dora')).toMatchObject({ users: [] })
  })
})

describe('kafka-acls', () => {
  const listed = (): Promise<unknown> => json('kafka-acls --list --principal User:alice')

  test('removes ACLs only after a yes', async () => {
    await run(
      'kafka-acls --add --allow-principal User:alice --operation describe_configs --topic a --topic b',
    )
    const remove = 'kafka-acls --remove --topic a --topic b'
    expect(await run(remove, '')).toMatchObject({ stdout: expect.stringContaining('add --force'), code: 1 })
    expect(await listed()).toHaveLength(2)
    expect((await run(remove, 'n\r\nY\r\n')).stdout).toMatch(
      /^(Are you sure you want to delete all ACLs .* \(y\/n\)\n){2}$/,
    )
    expect(await listed()).toEqual([
      {
        resourceType: 'Topic',
        resourceName: 'a',
        patternType: 'literal',
        principal: 'User:alice',
        host: '*',
        operation: 'describeConfigs',
        permission: 'allow',
      },
    ])
  })

  test('names the operations of a resource if it gets another', async () => {
    const { stderr, code } = await run(
      'kafka-acls --add --allow-principal User:bob --operation Write --topic t --group g',
    )
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/^ResourceType GROUP only supports operations \[READ, /),
    ])
    expect(await json('kafka-acls --list --principal User:bob')).toEqual([])
  })
})

describe('the tools that describe a cluster', () => {
  test.each<[string, object]>([
    ['kafka-cluster list-endpoints', [{ nodeId: 1, host: '127.0.0.1', isFenced: false }]],
    [
      'kafka-broker-api-versions',
      [{ apis: expect.arrayContaining([expect.objectContaining({ name: 'Fetch', apiKey: 1 })]) }],
    ],
    [
      'kafka-features describe --node-id 1',
      { features: expect.arrayContaining([{ name: 'group.version', minLevel: 0, maxLevel: 1, level: 1 }]) },
    ],
    ['kafka-metadata-quorum describe --status', { leaderId: 1, voters: [{ id: 1 }] }],
  ])('%s prints JSON', async (line, expected) => {
    expect(await json(line)).toMatchObject(expected)
  })

  test.each([
    [
      'kafka-cluster brokers',
      'There is no command "brokers".\nName one of: cluster-id, list-endpoints, unregister\n',
    ],
    ['kafka-features upgrade --unsafe --feature group.version=1', 'upgrade does not take --unsafe.\n'],
    ['kafka-features describe --node-id 7', 'The cluster has no running broker 7, only 1.'],
    [
      'kafka-metadata-quorum remove-controller -i 1 -d AAAAAAAAAAAAAAAAAAAAAA',
      'does not serve RemoveRaftVoter',
    ],
  ])('%s is refused', async (line, message) => {
    expect(await run(line)).toEqual({ stdout: '', stderr: expect.stringContaining(message), code: 1 })
  })
})
