/** Asks real brokers for their log directories through the tool of a release, as `rebalance` does over SSH. */
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { logFolders, moveToFolders } from '../../../provision/cluster/broker-admin.ts'
import type { Node } from '../../../provision/hosts/node.ts'
import type { Host } from '../../../provision/ssh/host.ts'
import { NodesWithDisks } from '../../support/nodes-with-disks.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const TIMEOUT_MS = 120_000
const TOOL = path.resolve(import.meta.dirname, '../../../provision/on-host/broker-admin.ts')
const cluster = new NodesWithDisks(tempFolder()('cluster'), [{ disks: [100, 200], processes: 2 }])

/** Node 1, whose host runs the tool on this machine. */
function nodes(): Node[] {
  const attempt: Host['attempt'] = async (command, options) => {
    const [, ports, word] = /--bootstrap\W+([\d.:,]+)\W+([a-z-]+)/.exec(JSON.stringify(command))!
    const bootstrap = ports!
      .split(',')
      .map((address) => cluster.address(Number(address.split(':')[1]) - 9091))
    const words = [TOOL, '--bootstrap', bootstrap.join(), word!]
    const { exitCode, stdout, stderr } = await execa(process.execPath, words, {
      input: options!.stdin as string,
      reject: false,
    })
    return { exitCode: exitCode!, stdout, stderr }
  }
  return [{ inventory: { id: 1, address: '127.0.0.1' }, host: { name: 'node 1', attempt } } as Node]
}

beforeAll(async () => {
  await cluster.start()
  const client = new WireClient(cluster.bootstrap)
  await client.createTopic('orders', { assignment: [[1001]] })
  await client.write('orders', 0, ['a'])
  await client.close()
}, TIMEOUT_MS)

afterAll(() => cluster.stop())

test(
  "an extra broker's replica moves to another disk, and a wrong folder is an error",
  async () => {
    const folder = `${cluster.disk(1, 1)}/broker.1001`
    const moveTo = (to: string) =>
      moveToFolders(nodes(), new Map([[1001, [{ topic: 'orders', partition: 0, path: to }]]]))
    await moveTo(folder)
    await waitUntil(
      async () => (await cluster.brokers.logFolders([1001])).get(1001)![1]!.logs.length === 1,
      'it has moved',
    )
    expect(Object.fromEntries(await logFolders(nodes(), [1, 1001]))).toMatchObject({
      1: [{ path: cluster.disk(1, 0), logs: [] }, { logs: [] }],
      1001: [
        { logs: [] },
        { path: folder, totalBytes: 200 * 2 ** 20, logs: [['orders-0', expect.any(Number)]] },
      ],
    })
    await expect(moveTo('/nowhere')).rejects.toThrow(/orders-0 on .*: LOG_DIR_NOT_FOUND/)
  },
  TIMEOUT_MS,
)
