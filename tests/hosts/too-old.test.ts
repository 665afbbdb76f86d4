/**
 * Hosts whose release is too old for a rolling upgrade. The last release stands in for one, under the version 0.5.0.
 * tests/promises has what the old releases really left on hosts. The tests build on each other.
 */
import process from 'node:process'

import { execa } from 'execa'

import { BROKER_UNIT } from '../../provision/commands/host-layout.ts'
import { unpackTooOldRelease } from '../support/former-release.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'

const newPath = tempFolder()

await describeWith(hostsWithEtcd, 'hosts with a release that is too old', (needed) => {
  const used = useHosts(needed, { bare: true, stock: true })

  async function run(line: string, exitCode = 0): Promise<string> {
    const ran = await used.trial.commandLine(...line.split(' '))
    if (ran.exitCode !== exitCode)
      throw new Error(`${line} exited with ${ran.exitCode}:\n${ran.stdout}\n${ran.stderr}`)
    return `${ran.stdout}\n${ran.stderr}`
  }

  beforeAll(async () => {
    const former = newPath('former')
    unpackTooOldRelease(former)
    used.trial.keys = { security: 'none', broker: { processes: 1 } }
    await execa(process.execPath, used.trial.commandLineOf(former))
    await used.openLedger()
    await used.ledger.write(1_000)
  }, 600_000)

  test('status, doctor and the other commands say what to do, and change nothing', async () => {
    const before = await used.trial.invocations(BROKER_UNIT)
    expect(await run('status')).toMatch(/too old for this brokerkit[^]*upgrade\s+--preview/)
    const exitCodes = { doctor: 0, 'upgrade --preview': 0, upgrade: 1, apply: 1, restart: 1 }
    for (const [line, exitCode] of Object.entries(exitCodes)) {
      const said = (await run(line, exitCode)).replaceAll(/\s+/g, ' ')
      for (const advice of ['npm run provision -- upgrade --accept-unavailable', 'commit 73a5058a'])
        expect([line, said]).toEqual([line, expect.stringContaining(advice)])
    }
    expect(await run('upgrade --accept-unavailable --without 3', 1)).toContain('needs all nodes')
    expect(await used.trial.invocations(BROKER_UNIT)).toEqual(before)
  })

  test('stop and start still work', async () => {
    await run('stop --node 2')
    await run('start --node 2')
    expect(await run('status')).toContain('3 of 3 registered')
  })

  test('the advised upgrade stops all brokers first, and keeps each acknowledged record', async () => {
    used.ledger.startWriting(100)
    expect(await run('upgrade --accept-unavailable')).toMatch(/✓ stop[^]*✓ brokers/)
    await used.ledger.stopWriting()
    expect(used.ledger.failures).toEqual([])
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
    expect(await run('apply')).toContain('0 restarted')
    await run('plan')
    expect(await run('status')).not.toContain('too old')
    expect(await run('rollback', 1)).toContain('(version 0.5.0) is too old')
  })
})
