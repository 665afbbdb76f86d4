/**
 * A new cluster on three hosts, which is secure by default. Users come and go. Quorum members refuse clients without a
 * certificate. Certificates are renewed by the present authority and by a new one, while clients write. The tests build on each
 * other, in this order.
 */
import { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'

import { execa } from 'execa'

import { rotateCertificatesOfHosts, type RotationRequest } from '../../provision/apply/rotate-hosts.ts'
import {
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CONFIG_FILES,
  QUORUM_UNIT,
} from '../../provision/commands/host-layout.ts'
import { Authority } from '../../provision/certificates/authority.ts'
import { set } from '../../provision/verbs/set.ts'
import { upgrade } from '../../provision/verbs/upgrade.ts'
import { access, addUser, connect, removeUser, resetPassword } from '../../provision/verbs/users.ts'
import { kcat as kcatProgram } from '../setup/kcat.ts'
import { afterRefusalInCi } from '../support/in-ci.ts'
import type { Login } from '../support/ledger.ts'
import { SECURE } from '../support/provisioned-hosts.ts'
import { both, describeWith } from '../support/requires.ts'
import { isSoak } from '../support/soak.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { underTraffic } from '../support/traffic.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const newPath = tempFolder()
/** A copy of a certificate, as the disk of a lost machine has it. */
const OF_LOST_MACHINE = '/root/lost.pem'

/** The hosts share this machine's kernel, so their processes are among these. */
function commandLines(): string[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      return /^\d+$/.test(pid) ? readFileSync(`/proc/${pid}/cmdline`, 'utf8') : []
    } catch {
      return []
    }
  })
}

await describeWith(both(hostsWithEtcd, kcatProgram), 'three secure hosts', ([needed, kcat]) => {
  const used = useHosts(needed, { secure: true })

  const certificate = async (id: number, unit: typeof QUORUM_UNIT | typeof BROKER_UNIT) =>
    new X509Certificate(await used.trial.onHost(id, `sed -n '/BEGIN CERT/,$p' ${CERTIFICATE_FILES[unit]}`))

  /** The serial numbers of all certificates of services, by node and unit. */
  const serials = async (): Promise<string[]> => {
    const leafs = used.trial.hosts.flatMap(({ id }) => [
      certificate(id, QUORUM_UNIT),
      certificate(id, BROKER_UNIT),
    ])
    return (await Promise.all(leafs)).map(({ serialNumber }) => serialNumber)
  }

  const rotate = (request: RotationRequest = {}): ReturnType<typeof rotateCertificatesOfHosts> =>
    rotateCertificatesOfHosts(used.trial.target(), used.trial.place(), request)

  /** Runs `work` while a client writes. No send may fail, and no record may be lost. */
  async function underLoad<T>(work: () => Promise<T>): Promise<T> {
    used.ledger.startWriting()
    const before = used.ledger.acknowledged.length
    await waitUntil(() => used.ledger.acknowledged.length > before, 'records are written', 60_000)
    try {
      return await work()
    } finally {
      await used.ledger.stopWriting()
      expect(used.ledger.failures).toEqual([])
      expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
    }
  }

  const restarts = async (): Promise<string[]> => [
    ...(await used.trial.invocations(BROKER_UNIT)),
    ...(await used.trial.invocations(QUORUM_UNIT)),
  ]

  /** Runs a printed snippet for kcat as it is, with one record as input. Resolves to all output. */
  async function run({ text }: { readonly text: string }, ...words: readonly string[]): Promise<string> {
    const env = { KAFKA_PASSWORD: (await used.trial.firstUser()).password }
    const options = { env, input: 'one record\n', all: true, reject: false, timeout: 60_000 } as const
    return (await execa('sh', ['-c', text, 'kcat.sh', ...words], options)).all
  }

  test('a client needs TLS and a login', async () => {
    const admin = await connect.perform(used.trial.place(), { client: 'kcat' })
    expect(await run(admin, '-L', '-m', '30')).toContain('3 brokers')
    for (const port of [9091, 9092]) {
      const plain = { text: `kcat -L -m 1 -b ${used.trial.host(1).address}:${port}` }
      expect(await run(plain)).toContain('Failed to acquire metadata')
    }
  })

  test('a user connects by the printed snippet, until the password is reset or the user is removed', async () => {
    await used.trial.writeClusterFile()
    const place = () => used.trial.placeOfFile()
    const read = ['-C', '-t', 'orders', '-e', '-q']
    const first = await addUser.perform(
      await place(),
      { client: 'kcat', write: ['orders'], read: ['orders'] },
      ['shop'],
    )
    await run(first, '-P', '-t', 'orders')
    expect(await run(first, '-P', '-t', TOPIC)).toContain('Topic authorization failed')
    expect((await access.perform(await place(), {}, ['shop', 'write', 'orders'])).text).toMatch(/^yes/)
    expect((await access.perform(await place(), {}, ['shop', 'write', TOPIC])).text).toMatch(/^no/)
    const second = await resetPassword.perform(await place(), { client: 'kcat' }, ['shop'])
    expect(await run(second, ...read)).toContain('one record')
    expect(await run(first, '-L')).toContain('SASL authentication error')
    await removeUser.perform(await place(), {}, ['shop'])
    expect(await run(second, '-L')).toContain('SASL authentication error')
  })

  test('a new password is in the arguments of no process', async () => {
    const seen = new Set<string>()
    const looks = setInterval(() => commandLines().forEach((line) => seen.add(line)), 20)
    const added = await addUser
      .perform(await used.trial.placeOfFile(), { client: 'kcat', read: ['orders'] }, ['watched'])
      .finally(() => clearInterval(looks))
    const { password } = added.json as Login
    await removeUser.perform(await used.trial.placeOfFile(), {}, ['watched'])
    expect(password).toMatch(/^.{16,}$/)
    expect([...seen].filter((line) => line.includes('broker-admin'))).not.toEqual([])
    expect([...seen].filter((line) => line.includes(password))).toEqual([])
  })

  test('set takes back a setting that has locked all clients out', async () => {
    const admin = await connect.perform(used.trial.place(), { client: 'kcat' })
    await used.client.setBrokerConfig(used.trial.bootstrap[0]!, '', 'max.connections', '0')
    const isLockedOut = async (): Promise<boolean> =>
      (await run(admin, '-L', '-m', '2')).includes('Failed to acquire metadata')
    await waitUntil(isLockedOut, 'clients are locked out')
    await set.perform(await used.trial.placeOfFile(), { unset: ['max.connections'] }, [])
    expect(await run(admin, '-L', '-m', '30')).toContain('3 brokers')
  })

  test('only root and the services can read keys, and the audit log has none', async () => {
    const files = Object.values(CERTIFICATE_FILES).join(' ')
    for (const line of (await used.trial.onHost(1, `stat -c '%U:%G %a' ${files}`)).split('\n'))
      expect(line).toBe('root:kafka 640')
    expect(await used.trial.onHost(1, 'grep -c PRIVATE /var/log/brokerkit/audit.log || true')).toBe('0')
    const leaf = await certificate(2, QUORUM_UNIT)
    expect(leaf.checkIP(used.trial.host(2).address)).toBeDefined()
    expect(leaf.validToDate.getTime() - leaf.validFromDate.getTime()).toBe(825 * 86_400_000)
  })

  /** Node 1 asks the quorum member of node 2. `options` is the file with a key and its certificate, or empty. */
  const ask = (options: string, scheme: string, port: number): Promise<string> =>
    used.trial.onHost(
      1,
      `cat > /tmp/ask.mjs <<'END'
const { get } = await import(process.argv[3].startsWith('https') ? 'node:https' : 'node:http')
const { readFileSync } = await import('node:fs')
const options = process.argv[2] === '' ? {} : { cert: readFileSync(process.argv[2]), key: readFileSync(process.argv[2]) }
get(process.argv[3], { ...options, ca: readFileSync('${CERTIFICATE_FILES.trust}'), timeout: 20000 }, (response) => {
  console.log('status', response.statusCode)
  response.resume()
}).on('error', () => console.log('refused'))
END
/home/kafka/kafka/current/bin/node /tmp/ask.mjs "${options}" ${scheme}://${used.trial.host(2).address}:${port}/health`,
    )

  test('quorum members refuse clients without a certificate or without TLS', async () => {
    expect(await ask(CERTIFICATE_FILES[BROKER_UNIT], 'https', 2379)).toBe('status 200')
    expect(await ask('', 'https', 2379)).toBe('refused')
    expect(await ask('', 'http', 2379)).not.toBe('status 200')
    expect(await ask('', 'https', 2380)).toBe('refused')
  })

  test('all certificates are renewed without a restart or a failed send', async () => {
    const [before, processes] = [await serials(), await restarts()]
    const { changes } = await underLoad(() => rotate())
    expect(changes).toHaveLength(6)
    const after = await serials()
    expect(after.filter((serial) => before.includes(serial))).toEqual([])
    expect(await restarts()).toEqual(processes)
    expect(await used.trial.provision()).toMatchObject({ changes: [], started: [], restarted: [] })
  })

  test('a new authority replaces the old one without broker restarts or failed sends', async () => {
    const [former, brokers] = [
      await used.trial.onHost(1, `cat ${CERTIFICATE_FILES.trust}`),
      await used.trial.invocations(BROKER_UNIT),
    ]
    await used.trial.onHost(1, `cp ${CERTIFICATE_FILES[BROKER_UNIT]} ${OF_LOST_MACHINE}`)
    expect(await ask(OF_LOST_MACHINE, 'https', 2379)).toBe('status 200')
    const newCa = () =>
      afterRefusalInCi(
        () => rotate({ newCa: true }),
        async () => expect(await used.trial.onHost(1, `cat ${CERTIFICATE_FILES.trust}`)).toBe(former),
      )
    expect(await underLoad(newCa)).toMatchObject({ end: 'waits for clients' })
    const { authority } = (await connect.perform(used.trial.place(), { client: 'kcat' })).json as Login
    const login = { ...(await used.trial.firstUser()), authority }
    await used.client.createTopic('ready', { partitions: 3 })
    await underTraffic({ bootstrap: used.trial.bootstrap, topic: 'ready', kcat, login }, async () => {
      expect(await rotate({ clientsReady: true })).toMatchObject({ end: 'done' })
    })
    expect(await used.trial.invocations(BROKER_UNIT)).toEqual(brokers)
    const trusted = await used.trial.onHost(1, `cat ${CERTIFICATE_FILES.trust}`)
    expect(trusted.match(/BEGIN CERTIFICATE/g)).toHaveLength(1)
    expect(trusted).not.toBe(former)
    expect(await ask(OF_LOST_MACHINE, 'https', 2379)).toBe('refused')
    const [issuer] = [new X509Certificate(trusted.slice(trusted.indexOf('-----')))]
    expect((await certificate(3, QUORUM_UNIT)).verify(issuer.publicKey)).toBe(true)
    expect(await used.trial.provision()).toMatchObject({ changes: [], started: [], restarted: [] })
    await used.trial.waitUntilHealthy()
  })

  test('provisioning issues a lost certificate again, and restarts nothing', async () => {
    const processes = await restarts()
    await used.trial.onHost(2, `rm ${CERTIFICATE_FILES[BROKER_UNIT]}`)
    const { changes } = await used.trial.provision()
    expect(changes.map(({ node, what }) => [node, what])).toEqual([
      [2, `issued ${CERTIFICATE_FILES[BROKER_UNIT]}`],
    ])
    expect(await restarts()).toEqual(processes)
  })

  if (!isSoak) return

  test("a rolling restart adds the operator's certificate, OAuth and a listener for users' certificates", async () => {
    const company = await Authority.make({ cluster: 'company', folder: newPath('company') }, Date.now())
    const addresses = used.trial.hosts.map(({ address }) => address)
    const [own, authority] = [newPath('own.pem'), newPath('company.pem')]
    await writeFile(own, await company.issue({ name: 'kafka', addresses, uses: ['server'] }, Date.now()))
    await writeFile(authority, company.trust)
    used.trial.keys = {
      tls: { certificate: own, key: own, authority },
      oauth: { issuer: 'https://127.0.0.1:8443', audience: 'kafka', jwksUrl: 'https://127.0.0.1:8443/keys' },
      listeners: { MACHINES: { port: 9094, login: 'certificate' } },
      topics: { readings: { partitions: 2 } },
      users: { ...SECURE.users, meter: { login: 'certificate', write: ['readings'] } },
    }
    expect((await used.trial.provision()).restarted).toHaveLength(3)
    const snippetOf = (user: string) => connect.perform(used.trial.place(), { client: 'kcat' }, [user])
    await run(await snippetOf('meter'), '-P', '-t', 'readings')
    expect(await run(await snippetOf('admin'), '-C', '-t', 'readings', '-e')).toContain('one record')
    expect(await used.trial.provision()).toMatchObject({ changes: [], restarted: [] })
  })

  test('upgrade stops for a user of tokens who has an old password, until its line is applied', async () => {
    const { trial } = used
    await trial.writeClusterFile()
    await addUser.perform(await trial.placeOfFile(), { client: 'kcat', read: ['orders'] }, ['job'])
    const users = { ...(trial.keys['users'] as object), job: { login: 'oauth', read: ['orders'] } }
    trial.keys = { ...trial.keys, users }
    await trial.changeCheckout()
    const before = await restarts()
    const refusal = await upgrade.perform(trial.place(), {}).then(String, String)
    expect(await restarts()).toEqual(before)
    const [, key, value] = /would refuse the tokens of job,.*\n(\S+): (job)$/.exec(refusal)!
    expect((await trial.provision({ settings: { [key!]: value! } })).restarted).toHaveLength(3)
    expect(await trial.onHost(1, `cat ${CONFIG_FILES[BROKER_UNIT]}`)).toContain(`${key}=job`)
  })
})
