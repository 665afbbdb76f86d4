/**
 * Hosts in a company's network: one is hardened, all reach the outside only through a proxy, and the identity provider has a
 * certificate of the company's own authority. The tests build on each other.
 */
import { Cluster } from '../../client/cluster.ts'
import { getSession } from '../../console/api/session.ts'
import { chromium } from '../setup/chromium.ts'
import { type AlertReceiver, startAlertReceiver } from '../support/alert-receiver.ts'
import { type Page, TestBrowser } from '../support/browser.ts'
import { testAuthority, type TestAuthority } from '../support/certificates.ts'
import { PageVisitor, withSecret } from '../support/hosts-console.ts'
import { TestProvider, UI_CLIENT } from '../support/oidc-provider.ts'
import { type OutboundProxy, outboundProxy } from '../support/outbound-proxy.ts'
import { SECURE } from '../support/provisioned-hosts.ts'
import { both, describeWith } from '../support/requires.ts'
import { subnetOf } from '../support/systemd-hosts.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const LOGIN = 'login.company.test'
const TEAM = 'sso:Data Platform'

await describeWith(both(hostsWithEtcd, chromium), "a company's hosts", ([needed, program]) => {
  const used = useHosts(needed, { bare: true, secure: true })
  let authority: TestAuthority
  let provider: TestProvider
  let proxy: OutboundProxy
  let receiver: AlertReceiver
  let browser: TestBrowser
  let pageUrl: string

  afterAll(async () => {
    provider?.stop()
    proxy?.stop()
    await Promise.all([browser?.close(), receiver?.close()])
  })

  /** Does what update-ca-certificates does, which the image lacks. */
  function trustCompany(id: number): Promise<string> {
    return used.trial.onHost(id, `echo '${authority.certificate}' > /etc/ssl/certs/company.pem`)
  }

  async function signIn(): Promise<Page> {
    const page = await browser.open(`${pageUrl}#/topics/${TOPIC}/messages`, {
      otherOrigin: provider.issuer,
      proxy: { server: proxy.url, bypass: new URL(pageUrl).hostname },
      ignoreHTTPSErrors: true,
    })
    await page.getByRole('link', { name: 'Log in with single sign-on' }).click()
    await page.getByLabel('Name').fill('ann')
    await page.keyboard.press('Enter')
    return page
  }

  async function topicsOfToken(): Promise<(string | null)[]> {
    const login = { mechanism: 'OAUTHBEARER', token: provider.tokens.at(-2)! } as const
    const tls = { ca: (await used.trial.firstUser()).authority }
    const cluster = new Cluster({ bootstrap: used.trial.bootstrap[2]!, tls, login })
    return (await cluster.metadata(null).finally(() => cluster.close())).topics.map(({ name }) => name)
  }

  test('get a cluster with single sign-on from cluster.yaml', async () => {
    const { trial } = used
    pageUrl = `https://${trial.host(2).address}:8443/`
    authority = await testAuthority('the company')
    const tls = await authority.issue(LOGIN, { addresses: [LOGIN] })
    provider = await TestProvider.start({ name: LOGIN, tls, callbackUrl: `${pageUrl}api/callback` })
    provider.people.set('ann', ['Data Platform'])
    proxy = await outboundProxy(`${subnetOf(trial.host(1).address)}.1`)
    receiver = await startAlertReceiver()
    browser = await TestBrowser.start(program)
    await Promise.all([1, 2].map(trustCompany))
    const ui = { clientId: UI_CLIENT.id, scope: 'email groups' }
    trial.keys = {
      ...SECURE,
      proxy: { url: proxy.url },
      oauth: [{ issuer: provider.issuer, prefix: 'sso:', userClaim: 'email', teamsClaim: 'groups', ui }],
      teams: { [TEAM]: { role: 'reader', read: [TOPIC] } },
      ui: { url: pageUrl, listen: 'node:8443' },
      alerts: { channels: { ops: { kind: 'webhook', secret: 'ops' } } },
      schemas: true,
    }
    expect((await trial.provision()).remarks).toEqual(
      expect.arrayContaining([
        expect.stringContaining('provision -- sso-secret'),
        expect.stringMatching(/^node 3 cannot fetch the keys of .*update-ca-certificates.*-- restart/),
      ]),
    )
    await trustCompany(3)
    await trial.restart({}, 3)
    await used.openLedger()
    await used.ledger.write(1)
  })

  test('a login without the secret names the command, and works after it', async () => {
    await (await signIn()).getByText('npm run provision -- sso-secret').waitFor()
    expect(await withSecret(used.trial, UI_CLIENT.secret, 'sso-secret')).toMatchObject({ exitCode: 0 })
    const page = new PageVisitor(pageUrl)
    await waitUntil(
      () => page.call(getSession, {}).then(Boolean, () => false),
      'the console has restarted',
      120_000,
    )
    await (await signIn()).getByText(used.ledger.acknowledged[0]!, { exact: true }).first().waitFor()
    expect(browser.faults).toEqual([])
    expect(await topicsOfToken()).toEqual([TOPIC])
  })

  test('alerts go through the proxy, and nothing between the nodes does', async () => {
    const hook = receiver.url.replace('127.0.0.1', 'hooks.company.test')
    expect(await withSecret(used.trial, hook, 'alert-secret', 'ops')).toMatchObject({ exitCode: 0 })
    expect(await used.trial.commandLine('alert-test')).toMatchObject({ exitCode: 0 })
    expect(new Set(proxy.asked)).toEqual(new Set([provider.issuer, hook].map((url) => new URL(url).host)))
  })

  test("the brokers' own listener does not trust the company's authority", async () => {
    const { trial } = used
    const { key, cert } = await authority.issue('trial broker 9')
    const tls = { key, cert, ca: (await trial.firstUser()).authority }
    const cluster = new Cluster({ bootstrap: `${trial.host(2).address}:9091`, tls, callTimeoutMs: 5000 })
    await expect(cluster.metadata(null).finally(() => cluster.close())).rejects.toThrow(/certificate|closed/)
  })

  test('doctor finds no fault, a second run changes nothing, and no log has a token or the secret', async () => {
    const { trial } = used
    const { stdout } = await trial.commandLine('doctor', '--json')
    expect(stdout).not.toMatch(/no host can be reached|service-down/)
    expect(
      (JSON.parse(stdout) as { findings: { severity: string }[] }).findings.filter(
        ({ severity }) => severity === 'critical',
      ),
    ).toEqual([])
    const again = await trial.provision()
    expect(again).toMatchObject({ changes: [], started: [], restarted: [] })
    expect(again.remarks.join()).not.toMatch(/keys of|sso-secret/)
    const read = 'cat /home/kafka/kafka/*.log /var/log/sudo.log /var/log/brokerkit/*; journalctl --quiet'
    const logs = await trial.onHost(2, read)
    expect(logs.includes('sso:ann@example.com')).toBe(true)
    expect(
      [...provider.tokens, UI_CLIENT.secret].filter((secret) => logs.includes(secret.slice(-20))),
    ).toEqual([])
  })

  test('a team that leaves the file loses its access', async () => {
    const { trial } = used
    const question = ['access', 'sso:ann@example.com', 'read', TOPIC, '--team', TEAM]
    expect(await trial.commandLine(...question)).toMatchObject({ exitCode: 0 })
    trial.keys = { ...trial.keys, teams: {} }
    expect((await trial.provision()).restarted).toEqual([])
    await expect(topicsOfToken()).rejects.toThrow('no ACL names')
  })
})
