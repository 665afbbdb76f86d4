/** The provision that CI runs for each commit. three-hosts.test.ts has the refusals and the faults. */
import { describeWith } from '../support/requires.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'

await describeWith(hostsWithEtcd, 'three new hosts', (needed) => {
  const used = useHosts(needed, { bare: true, secure: true })

  test('include a hardened one', async () => {
    const look = 'umask; sshd -T | grep maxsessions; findmnt -no OPTIONS /tmp | grep -o noexec | uniq'
    expect(await used.trial.onHost(2, `sudo sh -c '${look}'`)).toBe('0027\nmaxsessions 4\nnoexec')
  })

  test('get a secure cluster that keeps records, and a second run changes nothing', async () => {
    await used.trial.provision()
    expect((await used.trial.waitUntilHealthy()).problems).toEqual([])
    expect(await used.trial.provision()).toMatchObject({ changes: [], started: [], restarted: [] })
    await used.openLedger()
    await used.ledger.write(100)
    expect(used.ledger.acknowledged).toHaveLength(100)
    expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
  })

  test('let the services into the folder of the kit, also on the hardened one', async () => {
    const folder = 'systemctl start quorum-backup; runuser --user kafka -- ls /var/lib/brokerkit/metrics'
    expect(await used.trial.onHost(2, folder)).toBe('backup.prom')
  })
})
