/** An application that cannot have transactions stops, and each of its two pieces of advice works. */
import { createAcls } from '../../../client/api.ts'
import { Scene } from './scene.ts'

const AT_LEAST_ONCE = { 'processing.guarantee': 'at_least_once' } as const

describe('without the permission for its transactional ids', () => {
  const scene = new Scene({
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  })

  test('it stops, until it gets the permission or runs at least once', async () => {
    const tally = await scene.tally(1)
    const ids = {
      resourceType: 'TransactionalId',
      resourceName: `${scene.name}-`,
      patternType: 'prefixed',
      host: '*',
      operation: 'write',
      permission: 'allow',
    } as const
    await createAcls(scene.cluster, [{ ...ids, principal: 'User:other' }])
    const failure = await scene.failureOf()
    expect(failure).toContain(`Write on the transactional ids ${scene.name}-*`)
    expect(failure).toContain('set processing.guarantee=at_least_once')

    const first = await scene.start(AT_LEAST_ONCE)
    await tally.write('a')
    await tally.counted()
    await first.close()

    await createAcls(scene.cluster, [{ ...ids, principal: 'User:ANONYMOUS' }])
    const second = await scene.start()
    await tally.write('a')
    await tally.counted()
    expect(second.store('counts').get('a')).toBe(2)
  })
})

describe('with fewer brokers than __transaction_state needs', () => {
  const scene = new Scene({ 'transaction.state.log.replication.factor': '3' })

  test('it stops, and runs at least once', async () => {
    const tally = await scene.tally(1)
    expect(await scene.failureOf()).toContain('lower their transaction.state.log.replication.factor')
    await scene.start(AT_LEAST_ONCE)
    await tally.write('a')
    await tally.counted()
  }, 120_000)
})
