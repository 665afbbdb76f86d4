/**
 * Mutual TLS of the quorum on three hosts. Members refuse clients without a certificate. Certificates are renewed by the present
 * authority and by a new one, while a client writes. The tests build on each other, in this order.
 */
import { X509Certificate } from 'node:crypto'

import { rotateCertificatesOfHosts } from '../../provision/apply/rotate-hosts.ts'
import { BROKER_UNIT, CERTIFICATE_FILES, QUORUM_UNIT } from '../../provision/commands/host-layout.ts'
import { describeWith } from '../support/requires.ts'
import { hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

await describeWith(hostsWithEtcd, 'certificates on three hosts', (needed) => {
  const used = useHosts(needed)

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

  const rotate = (newCa = false): ReturnType<typeof rotateCertificatesOfHosts> =>
    rotateCertificatesOfHosts(used.trial.target(), used.trial.place(), { newCa })

  /** Runs `work` while a client writes. No send may fail, and no record may be lost. */
  async function underLoad<T>(work: () => Promise<T>): Promise<T> {
    used.ledger.startWriting()
    const before = used.ledger.acknowledged.length
    await waitUntil(() => used.ledger.acknowledged.length > before, 'records are written', 60_000)
    try {
      return await work()
    } finally {
      await used.ledger.stopWriting()
      expect(used.ledger.failedSends).toBe(0)
      expect(await used.client.readAll(TOPIC, 0)).toEqual(used.ledger.acknowledged)
    }
  }

  const restarts = async (): Promise<string[]> => [
    ...(await used.trial.invocations(BROKER_UNIT)),
    ...(await used.trial.invocations(QUORUM_UNIT)),
  ]

  test('only root and the services can read keys, and the audit log has none', async () => {
    const files = Object.values(CERTIFICATE_FILES).join(' ')
    for (const line of (await used.trial.onHost(1, `stat -c '%U:%G %a' ${files}`)).split('\n'))
      expect(line).toBe('root:kafka 640')
    expect(await used.trial.onHost(1, 'grep -c PRIVATE /var/log/brokerkit/audit.log || true')).toBe('0')
    const leaf = await certificate(2, QUORUM_UNIT)
    expect(leaf.checkIP(used.trial.host(2).address)).toBeDefined()
    expect(leaf.validToDate.getTime() - leaf.validFromDate.getTime()).toBe(825 * 86_400_000)
  })

  test('quorum members refuse clients without a certificate or without TLS', async () => {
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
    await underLoad(() => rotate(true))
    expect(await used.trial.invocations(BROKER_UNIT)).toEqual(brokers)
    const trusted = await used.trial.onHost(1, `cat ${CERTIFICATE_FILES.trust}`)
    expect(trusted.match(/BEGIN CERTIFICATE/g)).toHaveLength(1)
    expect(trusted).not.toBe(former)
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
})
