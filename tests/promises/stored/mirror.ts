/** Two clusters and a mirror. Their logs and quorums stay in one folder. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { Side, TwoClusters } from '../../mirror/two-clusters.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import type { Backup } from '../../support/memory-quorum.ts'
import { SMALL } from './applications.ts'

export async function withTwoClusters(
  folder: string,
  work: (two: TwoClusters) => Promise<void>,
): Promise<void> {
  await using stack = new AsyncDisposableStack()
  async function start(name: string): Promise<Side> {
    const brokers = new InProcessCluster(path.join(folder, name), SMALL)
    const file = path.join(folder, `${name}-quorum.json`)
    if (existsSync(file)) {
      const { revision, tree } = JSON.parse(readFileSync(file, 'utf8')) as Backup
      brokers.quorum.restore({ revision, tree: new Map(tree) })
    }
    await brokers.start(1)
    return stack.adopt(new Side(brokers), async ({ client }) => {
      client.close()
      await brokers.stop()
      const { revision, tree } = brokers.quorum.backup()
      writeFileSync(file, JSON.stringify({ revision, tree: [...tree] }))
    })
  }
  await work(stack.adopt(new TwoClusters(await start('source'), await start('target')), (two) => two.stop()))
}
