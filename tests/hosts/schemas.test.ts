/** The schema registry on three secure hosts. The tests build on each other. The journey takes it through the other verbs. */
import { logIn } from '../../console/api/session.ts'
import { getSubject } from '../../console/api/schemas.ts'
import { Authority } from '../../provision/certificates/authority.ts'
import type { ClientSettings } from '../../provision/users/connect.ts'
import { SchemaRegistry } from '../../schemas/serdes/registry-client.ts'
import { COUNTER, pluginFolder } from '../support/hosts-connect.ts'
import { PageVisitor, withSecret } from '../support/hosts-console.ts'
import { SECURE } from '../support/provisioned-hosts.ts'
import { fixed } from '../support/registry.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'
import { execa } from 'execa'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'

const PATIENCE_MS = 240_000
const newPath = tempFolder()

await describeWith(hostsWithEtcd, 'schemas: true', (needed) => {
  const used = useHosts(needed, { bare: true, secure: true })

  const login = { user: Object.keys(SECURE.users)[0]!, password: '' }

  async function run(line: string, exitCodes = [0]): Promise<string> {
    const words = used.trial.commandLineOf(path.resolve(import.meta.dirname, '../..'), ...line.split(' '))
    const { exitCode, stdout, all } = await execa(process.execPath, words, { reject: false, all: true })
    if (!exitCodes.includes(exitCode!)) throw new Error(`${line} exited with ${exitCode}:\n${all}`)
    return stdout
  }

  async function address(): Promise<NonNullable<ClientSettings['schemaRegistry']>> {
    return (JSON.parse(await run(`connect ${login.user} --json`)) as ClientSettings).schemaRegistry!
  }

  /** Whether each node serves a client that trusts only `ca`. */
  async function servesWith(ca: string): Promise<boolean[]> {
    const ask = (urls: string) => new SchemaRegistry({ urls, login, tls: { ca } }).subjects()
    return Promise.all((await address()).urls.map((url) => ask(url).then(Boolean, () => false)))
  }

  test('all nodes serve with one authority, which outlasts new certificates', async () => {
    const { trial } = used
    trial.keys = { ...SECURE, schemas: true, broker: { processes: 1 } }
    await trial.provision()
    expect(await run('status', [0, 3])).toMatch(/^schemas +3 of 3 ready/m)
    await run('plan')
    const { user } = login
    const { password, schemaRegistry } = JSON.parse(
      await run(`reset-password ${user} --json`),
    ) as ClientSettings & { password: string }
    login.password = password
    const registries = schemaRegistry!.urls.map(
      (urls) => new SchemaRegistry({ urls, login, tls: { ca: schemaRegistry!.authority! } }),
    )
    expect(await registries[0]!.request('POST', '/subjects/a/versions', { schema: fixed(1) })).toEqual({
      id: 1,
    })
    await run('rotate-certs')
    for (const registry of registries)
      expect(await registry.request('GET', '/schemas/ids/1')).toEqual({ schema: fixed(1) })
    expect(await run('schemas list')).toContain('a: version 1, id 1, AVRO')
    expect(await run('schemas rewrite')).toContain('wrote 0 records')

    await run('secure --allow-plain')
    const plain = new SchemaRegistry({
      urls: schemaRegistry!.urls[1]!.replace('https', 'http'),
      timeoutMs: 5000,
    })
    expect(await plain.subjects()).toEqual(['a'])
    await run('secure --require --accept-disconnects')
    await expect(plain.subjects()).rejects.toThrow(/registry/)
    await expect(
      new SchemaRegistry({ urls: schemaRegistry!.urls, tls: { ca: schemaRegistry!.authority! } }).subjects(),
    ).rejects.toMatchObject({ status: 401 })
    await waitUntil(async () => /^schemas +3 of 3 ready/m.test(await run('status', [0, 3])), 'all are ready')
  }, 1_800_000)

  test('a worker registers its schema, and the page shows it', async () => {
    const { trial } = used
    const converter = { 'value.converter': 'io.confluent.connect.avro.AvroConverter' }
    trial.keys = {
      ...trial.keys,
      ui: { listen: 'node:8443', accounts: { [login.user]: 'operator' } },
      connect: { plugins: pluginFolder(newPath('plugins')) },
      connectors: { counter: { ...COUNTER, ...converter } },
    }
    expect(await withSecret(trial, 'sesame', 'connector-secret', 'word')).toMatchObject({ exitCode: 0 })
    await run('apply')
    const visitor = new PageVisitor(`https://${trial.host(2).address}:8443/`)
    await waitUntil(() => visitor.call(logIn, login).then(Boolean, () => false), 'the login', PATIENCE_MS)
    const isListed = async () => (await run('schemas list')).includes('counts-value')
    await waitUntil(isListed, 'the worker has registered', PATIENCE_MS)
    expect(await visitor.call(getSubject, { name: 'counts-value' })).toMatchObject({ type: 'AVRO' })
  }, 1_800_000)

  test('clients learn a new authority before the registry uses it', async () => {
    const old = (await address()).authority!
    await run('rotate-certs --new-ca')
    const both = (await address()).authority!
    expect([await servesWith(old), await servesWith(both)].flat()).not.toContain(false)
    await run('rotate-certs --clients-ready')
    expect(await servesWith(both)).not.toContain(false)
    expect(await servesWith(old)).not.toContain(true)
  }, 1_800_000)

  test("schemas.tls gives it the operator's certificate", async () => {
    const { trial } = used
    const company = await Authority.make({ cluster: 'company', folder: newPath('company') }, Date.now())
    const [own, addresses] = [newPath('own.pem'), trial.hosts.map((host) => host.address)]
    await writeFile(own, await company.issue({ name: 'schemas', addresses, uses: ['server'] }, Date.now()))
    trial.keys = { ...trial.keys, schemas: { tls: { certificate: own, key: own } } }
    await run('apply')
    expect((await address()).authority).toBeNull()
    expect(await servesWith(company.trust)).not.toContain(false)
    await run('plan')
  }, 1_800_000)
})
