/** The consoles follow the changes of a cluster on three hosts. The tests build on each other, in this order. */
import { logIn } from '../../console/api/session.ts'
import { planHosts } from '../../provision/apply/apply-hosts.ts'
import { destroyHosts } from '../../provision/apply/destroy-hosts.ts'
import { rotateCertificatesOfHosts } from '../../provision/apply/rotate-hosts.ts'
import { secureHosts } from '../../provision/apply/secure.ts'
import { hostsStatus } from '../../provision/watch/status.ts'
import { lookAtPage, PageVisitor, withSecret } from '../support/hosts-console.ts'
import { describeWith } from '../support/requires.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'

const UI = { listen: 'node:8443', path: '/kafka/', accounts: { ann: 'operator' } }
const PASSWORD = 'correct horse'

await describeWith(hostsWithEtcd, 'the consoles of three hosts', (needed) => {
  const used = useHosts(needed)

  const all = (text: string): Promise<string[]> =>
    Promise.all([1, 2, 3].map((id) => used.trial.onHost(id, text)))
  const drift = async (): Promise<string[]> =>
    (await planHosts(used.trial.target(), used.trial.place())).differences.map(
      ({ node, what }) => `${node}: ${what}`,
    )

  test('an edit of ui opens the page to an account, with TLS, and restarts no broker', async () => {
    const { trial } = used
    const before = await trial.invocations('broker')
    trial.keys = { ...trial.keys, ui: UI }
    const { risks, remarks } = await trial.provision()
    expect(risks).toEqual([
      { kind: 'weakens-security', text: 'other machines can reach the web UI, at node:8443' },
    ])
    expect(remarks).toEqual([expect.stringContaining('ui-password ann')])
    expect((await withSecret(trial, PASSWORD, 'ui-password', 'ann')).exitCode).toBe(0)
    await lookAtPage(trial, 1, 2, 3)
    const ann = new PageVisitor(`https://${trial.host(1).address}:8443/kafka/`)
    await expect(ann.call(logIn, { user: 'ann', password: 'wrong' })).rejects.toThrow('password')
    expect((await ann.call(logIn, { user: 'ann', password: PASSWORD })).visitor).toEqual({
      name: 'ann',
      role: 'operator',
    })
    expect(await trial.invocations('broker')).toEqual(before)
    expect(await drift()).toEqual([])
  })

  test('a console that cannot start fails neither apply nor status', async () => {
    const { trial } = used
    const folder = '/run/systemd/system/console.service.d'
    await trial.onHost(
      1,
      `mkdir ${folder}; printf '[Service]\\nExecStartPre=/bin/false\\n' > ${folder}/fail.conf; systemctl stop console`,
    )
    await trial.provision()
    expect(await trial.property(1, 'console', 'MainPID')).toBe('0')
    expect((await hostsStatus(trial.target())).healthy).toBe(true)
    await lookAtPage(trial, 1, 2, 3)
    await trial.onHost(1, `rm -r ${folder}; systemctl daemon-reload`)
  })

  test('stop ends the consoles, and start brings them back', async () => {
    const { trial } = used
    expect((await trial.commandLine('stop')).exitCode).toBe(0)
    expect(await all('systemctl is-active console')).not.toContain('active')
    expect((await trial.commandLine('ui')).stderr).toContain('npm run provision -- start')
    expect((await trial.commandLine('start')).exitCode).toBe(0)
    expect(await all('systemctl is-active console')).toEqual(['active', 'active', 'active'])
    expect((await trial.commandLine('logs', '--unit', 'console', '--no-follow')).stdout).toContain('console')
  })

  test('secure gives the consoles a login, and does not count them as plain clients', async () => {
    const { trial } = used
    await Promise.all([used.ledger.close(), used.client.close()])
    await trial.writeClusterFile()
    const secure = async (request?: { mode: 'required' }): Promise<unknown> => {
      const place = await trial.placeOfFile()
      return secureHosts(place.target, place, request)
    }
    await secure()
    await secure({ mode: 'required' })
    trial.keys = { ui: UI, security: 'required', users: {} }
    await lookAtPage(trial, 1, 2, 3)
    expect(await drift()).toEqual([])
  })

  test('the user of the consoles cannot read records, and cannot be removed', async () => {
    const { trial } = used
    expect((await trial.commandLine('access', 'brokerkit-console', 'read', 'ledger')).stdout).toContain(
      'No rule allows it',
    )
    expect((await trial.commandLine('remove-user', 'brokerkit-console')).exitCode).toBe(1)
    const { changes, remarks } = await trial.provision()
    expect(changes.map(({ kind }) => kind)).toEqual([])
    expect(new Set(remarks)).toEqual(
      new Set([expect.stringContaining('there is no dataDevice'), expect.stringContaining('add-user ann')]),
    )
    await lookAtPage(trial, 1, 2, 3)
  })

  test('the consoles trust a new authority, and get a new key with it', async () => {
    const { trial } = used
    const keys = async (): Promise<Set<string>> =>
      new Set(await all(`grep '^  "key"' /etc/brokerkit-console/secrets.json | sha256sum`))
    const before = await keys()
    await rotateCertificatesOfHosts(trial.target(), trial.place(), { newCa: true, clientsReady: true })
    expect((await keys()).difference(before).size).toBe(1)
    await lookAtPage(trial, 1, 2, 3)
    expect(await drift()).toEqual([])
  })

  test('ui.enabled: false removes the consoles and their user', async () => {
    const { trial } = used
    trial.keys = { ...trial.keys, ui: { enabled: false } }
    const { changes, restarted } = await trial.provision()
    expect(changes.map(({ what }) => what)).toContain('removed the password of brokerkit-console')
    expect(restarted).toEqual([])
    expect(await all('systemctl show --property=LoadState --value console')).toEqual(
      Array(3).fill('not-found'),
    )
    expect(await drift()).toEqual([])
  })

  test('destroy leaves neither a secret nor the user of the console', async () => {
    const { trial } = used
    await destroyHosts(trial.target(), {
      ...trial.place(),
      deleteData: false,
      confirm: () => Promise.resolve(true),
    })
    expect(
      await trial.onHost(
        1,
        'find /etc /var/lib -name "*brokerkit-console*"; grep -h brokerkit-console /etc/passwd /etc/group',
      ),
    ).toBe('')
  })
})
