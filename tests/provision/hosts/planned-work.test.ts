import type { Command } from '../../../provision/commands/shell.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import { announceWork, endWork, whileAnnounced } from '../../../provision/hosts/planned-work.ts'
import { valuesOf } from '../../support/machine-in-memory.ts'

/** The third host cannot be reached. `written` gets the text and the age in seconds of each file on the first. */
function hosts(written: string[]): Node[] {
  return [1, 2, 3].map((id) => {
    const run = async (command: Command): Promise<void> => {
      if (id === 3) throw new Error('the connection was lost')
      if (id === 1) written.push(valuesOf(command).slice(1, 3).join(' '))
    }
    return { inventory: { id }, host: { run } } as unknown as Node
  })
}

test('each node is named once and only during its turn, and the work ends soon after the run', async () => {
  const written: string[] = []
  const nodes = hosts(written)
  await whileAnnounced(nodes, 'upgrade', async () => {
    for (const index of [1, 1, 2]) await announceWork(nodes[index]!)
    endWork(nodes[1]!)
  })
  await announceWork(nodes[0]!)
  expect(written).toEqual([
    '{"nodes":[2],"what":"upgrade"} 0',
    '{"nodes":[2,3],"what":"upgrade"} 0',
    '{"nodes":[3],"what":"upgrade"} 598',
  ])
})

test('a node that was stopped stays planned for the full time, unless the run failed', async () => {
  const written: string[] = []
  const nodes = hosts(written)
  await whileAnnounced(nodes, 'stop', () => announceWork(nodes[0]!))
  expect(written.at(-1)).toMatch(/ 0$/)
  const failing = whileAnnounced(nodes, 'stop', () =>
    announceWork(nodes[0]!).then(() => Promise.reject(new Error('no'))),
  )
  await expect(failing).rejects.toThrow('no')
  expect(written.at(-1)).toMatch(/ 598$/)
})

test('a run that restarts nothing writes nothing', async () => {
  const written: string[] = []
  await whileAnnounced(hosts(written), 'apply', async () => {})
  expect(written).toEqual([])
})
