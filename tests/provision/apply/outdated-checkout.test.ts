import type { ReleasedHost } from '../../../provision/steps/services.ts'
import { first, HOURS, record, REFUSAL, second, setUpDesks } from './desks.ts'

beforeEach(setUpDesks)

test('a checkout that is behind is refused with the change, its author and the ways forward, and the record stays', async () => {
  process.env['BROKERKIT_OPERATOR'] = 'the second desk'
  await second.set(720).finally(() => delete process.env['BROKERKIT_OPERATOR'])
  expect(second.said).toEqual([expect.stringContaining('cluster.yaml has changed. Commit and push it')])
  expect(first.said).toEqual([])
  const before = await record()
  const refusal = await first.apply().catch(String)
  expect(refusal).toContain(REFUSAL)
  expect(refusal).toMatch(
    /run 2: set by the second desk at \d{4}-\d\d-\d\d \d\d:\d\d UTC, from commit \w{7} with uncommitted edits\n/,
  )
  expect(refusal).toContain(`broker.settings.${HOURS}: (not set) → 720. This checkout has (not set)`)
  expect(refusal).toMatch(/git pull.*\n.*apply --undo 2$/)
  expect(await record()).toEqual(before)
  second.push()
  await first.pull().apply()
  expect(await record()).toEqual(before)
})

test('a checkout that replaces a node with the release in use is still too old to apply its own', async () => {
  await second.kit('r2', '0.2.0').apply()
  await first.run('replace-node', undefined, async (run, nodes) => {
    await run.refuseStaleRelease(nodes.map((node) => ({ ...node, release: { id: 'r2' } }) as ReleasedHost))
  })
  await expect(first.apply()).rejects.toThrow(REFUSAL)
})
