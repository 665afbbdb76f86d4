/** This release takes over hosts that the first release provisioned, while a client writes. */
import { execa } from 'execa'

import { unpackFormerRelease } from '../support/former-release.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'

const newPath = tempFolder()

await describeWith(hostsWithEtcd, 'hosts of the first release', (needed) => {
  const used = useHosts(needed, { bare: true })

  test('are upgraded without a failed send or a lost record, and kafka keeps sudo', async () => {
    used.trial.keys = {}
    const former = newPath('former-release')
    unpackFormerRelease(former)
    await execa(process.execPath, used.trial.commandLineOf(former))
    await used.openLedger()
    await used.ledger.write(1_000)
    used.ledger.startWriting()
    const { changes, restarted } = await used.trial.provision()
    await used.ledger.stopWriting()
    expect(restarted.length).toBeGreaterThan(0)
    expect(changes.map(({ what }) => what).filter((what) => /user|sudo|home of/.test(what))).toEqual([])
    expect(used.ledger.failedSends).toBe(0)
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
    expect((await used.trial.waitUntilHealthy()).problems).toEqual([])
    expect(await used.trial.onHost(1, 'runuser -u kafka -- sudo -n id -un')).toBe('root')
    expect(await used.trial.provision()).toMatchObject({ changes: [], started: [], restarted: [] })
  })
})
