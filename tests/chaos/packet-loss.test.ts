/** Checks which packets a cut drops, by the commands that make the cut. */
import type { Direction, Reach } from './cluster.ts'
import { cutOff, type Network } from './packet-loss.ts'

/** "sender: to receiver" for each direction in which packets are lost. Also checks that mending undoes every command. */
async function lostBy(direction: Direction, reach: Reach): Promise<string[]> {
  const commands: string[] = []
  const network: Network = {
    addressOf: (side) => `to ${side}`,
    deviceOf: (side) => `dev-${side}`,
    ip(side, words) {
      commands.push(`${side}: ${words}`)
      return Promise.resolve()
    },
  }
  const mend = await cutOff(network, 1, [1, 2, 3], direction, reach)
  const lost = commands.splice(0)
  await mend()
  const undone = lost.map((command) => command.replace('replace', 'flush').replace(/ lladdr \S+/, ''))
  expect(commands).toEqual(undone)
  return lost.map((command) => command.replace(/neighbour replace (.*?) dev .*/, '$1'))
}

test('a one-way cut drops packets from a node at the node itself', async () => {
  expect(await lostBy('from', 'nodes')).toEqual(['1: to 2', '1: to 3'])
  expect(await lostBy('from', 'all')).toEqual(['1: to 2', '1: to 3', '1: to clients'])
})

test('a one-way cut drops packets to a node at their senders', async () => {
  expect(await lostBy('to', 'nodes')).toEqual(['2: to 1', '3: to 1'])
  expect(await lostBy('to', 'all')).toEqual(['2: to 1', '3: to 1', 'clients: to 1'])
})

test('a two-way cut drops packets in both directions, each at its sender', async () => {
  expect(await lostBy('both', 'nodes')).toEqual(['1: to 2', '2: to 1', '1: to 3', '3: to 1'])
})
