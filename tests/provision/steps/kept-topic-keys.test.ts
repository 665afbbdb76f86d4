import { HOME, READABLE } from '../../../provision/commands/host-layout.ts'
import { KEYS_FOLDER } from '../../../provision/commands/topic-keys.ts'
import { SIGN_OF_TOPIC_KEYS } from '../../../provision/steps/kept-topic-keys.ts'
import { threeOfFour } from '../../support/growing-cluster.ts'

test('a rollback is refused while a topic has a key, unless the earlier release knows keys', async () => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  await trial.apply({ releaseId: 'r2' })
  trial.cluster.settings.set('orders', new Map([['encryption.key', 'main']]))
  const text = `${Buffer.alloc(32, 1).toString('base64')}\n`
  for (const { entries } of trial.machines)
    entries.set(`${KEYS_FOLDER}/main.key`, { kind: 'file', text, ...READABLE })
  const before = trial.state()
  await expect(trial.rollBack()).rejects.toThrow(
    'release r1 knows no topic keys, but these topics have encryption.key: orders. Nothing was changed.',
  )
  expect(trial.state()).toEqual(before)
  for (const { entries } of trial.machines)
    entries.set(`${HOME}/releases/r1/${SIGN_OF_TOPIC_KEYS}`, { kind: 'file', text: '', ...READABLE })
  expect((await trial.rollBack()).release).toBe('r1')
})

test('a release without topic keys that cluster.yaml names is refused while a topic has a key', async () => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  trial.cluster.settings.set('orders', new Map([['encryption.key', 'main']]))
  const hosts = trial
    .hosts({ releaseId: 'r0' })
    .map((host) => ({ ...host, release: { ...host.release, lacksTopicKeys: true as const } }))
  const before = trial.state()
  await expect(trial.apply({}, false, hosts)).rejects.toThrow('release r0 knows no topic keys')
  expect(trial.state()).toEqual(before)
})
