import { Command } from 'commander'

import { rebalance } from '../../../provision/verbs/rebalance.ts'
import type { HostsPlace } from '../../../provision/verbs/verb.ts'

/** Runs the verb for a cluster without hosts, so only its checks of the words can be seen. */
function run(...words: string[]): Promise<unknown> {
  const place = { kind: 'hosts', target: { inventory: { cluster: 'shop', nodes: [{ id: 1 }] } } }
  const program = new Command().exitOverride().configureOutput({ writeErr: () => {} })
  rebalance.register(
    program,
    async (_command, action) => void (await action(async () => place as unknown as HostsPlace)),
  )
  return program.parseAsync(['rebalance', ...words], { from: 'user' })
}

test.each([
  ['--tolerance 0', "'0' is invalid. A tolerance is a whole number of percent, from 1 to 100."],
  ['--tolerance 0.1', "'0.1' is invalid. A tolerance is a whole number of percent"],
  ['--empty-disk /dev/sdb', 'A data disk is named by its folder'],
  ['--node 1', '--node goes with --empty-disk'],
  ['--tolerance 5% --empty-disk /data --node 7', 'there is no node 7; the nodes of shop are 1'],
  ['--preview --yes', "'--preview' cannot be used with option '--yes'"],
])('rebalance %s is refused before it connects', async (words, message) => {
  await expect(run(...words.split(' '))).rejects.toThrow(message)
})
