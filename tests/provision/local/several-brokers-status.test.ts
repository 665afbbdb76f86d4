/** `status` and `recover-meta` for a cluster on this machine, one node of which has two brokers. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import type { LocalStatus } from '../../../provision/local/status-local.ts'
import { localStatus } from '../../../provision/local/status-local.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'

const { folder, run, attempt } = useLocalCluster()

test('status shows an extra broker that refuses its meta.properties, and recover-meta brings it back', async () => {
  await run('apply')
  await run('stop')
  appendFileSync(path.join(folder, 'broker2/server.properties'), 'broker.processes=2\n')
  await run('apply')
  const { healthy, nodes, brokers } = JSON.parse(await run('status --json')) as LocalStatus
  const { port, pid } = brokers[1]!
  expect(healthy).toBe(true)
  expect(nodes[1]!.brokers).toEqual([
    { id: 2, port, state: 'serving' },
    { id: 1002, port: port + 1000, state: 'serving' },
  ])
  expect((await attempt('recover-meta --node 2')).stderr).toContain('is not the problem')

  const file = path.join(folder, 'broker2/logs/broker.1002/meta.properties')
  const clusterLine = /^cluster\.id=.*$/m.exec(readFileSync(file, 'utf8'))![0]
  writeFileSync(file, readFileSync(file, 'utf8').replace(clusterLine, 'cluster.id=AAAAAAAAAAAAAAAAAAAAAQ'))
  process.kill(
    Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ')[0]),
    'SIGKILL',
  )
  await waitUntil(
    async () => (await localStatus(folder))!.nodes[1]!.brokers[1]!.state === 'missing',
    '1002 is gone',
    120_000,
  )
  const { exitCode, stdout } = await attempt('status')
  expect(exitCode).toBe(3)
  expect(stdout).toMatch(/^2 +serving 1\/2 .*^broker 1002 of node 2 does not serve/ms)

  await run('recover-meta --node 2')
  expect(readFileSync(file, 'utf8')).toContain(`\n${clusterLine}\n`)
  expect((await localStatus(folder))!.nodes[1]!.brokers[1]!.state).toBe('serving')
}, 600_000)
