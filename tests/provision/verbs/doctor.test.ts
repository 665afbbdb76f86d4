/** `doctor` and `status` for the cluster on this machine, with the real command. */
import process from 'node:process'

import type { Finding } from '../../../diagnosis/finding.ts'
import type { LocalStatus } from '../../../provision/local/status-local.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'

const { folder, run, attempt } = useLocalCluster()

async function doctor(): Promise<{ exitCode: number | undefined; findings: Finding[] }> {
  const { exitCode, stdout } = await attempt('doctor --json')
  return { exitCode, findings: (JSON.parse(stdout) as { findings: Finding[] }).findings }
}

test('doctor and status name a killed broker with the command that brings it back', async () => {
  expect(await doctor()).toEqual({ exitCode: 3, findings: [] })
  await run('apply')
  const { brokers } = JSON.parse(await run('status --json')) as LocalStatus
  process.kill(brokers[1]!.pid!, 'SIGKILL')
  await waitUntil(async () => (await doctor()).exitCode === 3, 'doctor notices it', 120_000)
  const command = `npm run provision -- --folder ${folder} start`
  expect((await doctor()).findings[0]).toMatchObject({ kind: 'node-gone', node: 2, command })
  expect((await attempt('status')).stdout).toContain(
    `critical: node 2 is gone: its broker has ended\n  cause   not known. Possibly its process was stopped, was killed or has crashed.\n  do      ${command}`,
  )
  await run('start')
  await waitUntil(async () => (await doctor()).exitCode === 0, 'all is well', 120_000)
}, 600_000)
