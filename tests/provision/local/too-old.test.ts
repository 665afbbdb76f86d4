/** A local cluster whose brokers are too old to run beside new ones. The last release stands in for them. */
import path from 'node:path'

import { unpackTooOldRelease } from '../../support/former-release.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'

let kit = tempFolder()('former')
const { run, attempt } = useLocalCluster(() => kit)

test('apply is refused while they run, and its advice upgrades them', async () => {
  unpackTooOldRelease(kit)
  await run('apply')
  kit = path.resolve(import.meta.dirname, '../../..')
  const { exitCode, stderr } = await attempt('apply')
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('brokers of version 0.5.0 still run')])
  const advised = stderr.match(/\b(stop(?= &&)|apply$)/gm)!
  expect(advised).toEqual(['stop', 'apply'])
  for (const verb of advised) await run(verb)
  expect(await run('status')).not.toContain('0.5.0')
}, 180_000)
