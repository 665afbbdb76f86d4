import { HOME, READABLE } from '../../../provision/commands/host-layout.ts'
import { KEYS_FOLDER } from '../../../provision/commands/topic-keys.ts'
import { SIGNS } from '../../../provision/release/features.ts'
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
    'release r1 does not support topic keys, but these topics have encryption.key: orders. Nothing was changed.',
  )
  expect(trial.state()).toEqual(before)
  for (const { entries } of trial.machines)
    entries.set(`${HOME}/releases/r1/${SIGNS['topic-keys']}`, { kind: 'file', text: '', ...READABLE })
  expect((await trial.rollBack()).release).toBe('r1')
})

test('a release without topic keys that cluster.yaml names is refused while a topic has a key', async () => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  trial.cluster.settings.set('orders', new Map([['encryption.key', 'main']]))
  const hosts = trial
    .hosts({ releaseId: 'r0' })
    .map((host) => ({ ...host, release: { ...host.release, lacks: ['topic-keys'] } }))
  const before = trial.state()
  await expect(trial.apply({}, false, hosts)).rejects.toThrow('release r0 does not support topic keys')
  expect(trial.state()).toEqual(before)
})

test('while a topic is tiered, neither a rollback nor cluster.yaml leads to a release without tiering', async () => {
  const trial = await threeOfFour({ orders: [[1, 2, 3]] })
  await trial.apply({ releaseId: 'r2' })
  trial.cluster.settings.set('orders', new Map([['remote.storage.enable', 'True']]))
  const before = trial.state()
  await expect(trial.rollBack()).rejects.toThrow(/release r1 has no tiered storage.*: orders\. Nothing/)
  const named = trial
    .hosts({ releaseId: 'r0' })
    .map((host) => ({ ...host, release: { ...host.release, lacks: ['tiering'] } }))
  await expect(trial.apply({}, false, named)).rejects.toThrow('release r0 has no tiered storage')
  expect(trial.state()).toEqual(before)
  for (const { entries } of trial.machines)
    entries.set(`${HOME}/releases/r1/${SIGNS.tiering}`, { kind: 'file', text: '', ...READABLE })
  expect((await trial.rollBack()).release).toBe('r1')
})
