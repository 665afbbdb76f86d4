import { X509Certificate } from 'node:crypto'

import { Authority } from '../../../provision/certificates/authority.ts'
import { certificatesIn, firstCertificate, keyIn } from '../../../common/runtime/pem.ts'
import { sealed } from '../../../provision/commands/certificates.ts'
import {
  BROKER_UNIT,
  CERTIFICATE_FILES,
  QUORUM_UNIT,
  type Unit,
} from '../../../provision/commands/host-layout.ts'
import { lookAtCertificates } from '../../../provision/steps/certificates.ts'
import type { ReleasedHost } from '../../../provision/steps/services.ts'
import { Fate, MachineInMemory } from '../../support/machine-in-memory.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const DAY_MS = 24 * 3_600_000
const NOW = Date.parse('2026-11-22T00:00:00Z')
const folder = tempFolder()
const place = (): { cluster: string; folder: string } => ({ cluster: 'demo', folder: folder('demo') })

let authority: Authority

beforeAll(async () => {
  authority = await Authority.make(place(), NOW)
})

/** Returns a host as its plan describes it, with this address. */
function hostOf(of: Authority, machine: MachineInMemory, address = '10.0.1.11'): ReleasedHost {
  const node = { id: 1, address }
  return {
    host: machine,
    inventory: node,
    authority: of,
    plan: { serverProperties: '', node },
  } as unknown as ReleasedHost
}

async function certified(of = authority): Promise<{ machine: MachineInMemory; host: ReleasedHost }> {
  const machine = new MachineInMemory(1, [], new Fate())
  const host = hostOf(of, machine)
  const { pending } = await lookAtCertificates(host, NOW)
  for (const { carryOut } of pending) await carryOut()
  return { machine, host }
}

const done = async (host: ReleasedHost, nowMs = NOW): Promise<string[]> =>
  (await lookAtCertificates(host, nowMs)).pending.map((pending) => pending.done)

const textOf = (machine: MachineInMemory, unit: Unit): string =>
  machine.entries.get(CERTIFICATE_FILES[unit])!.text

test('a host without certificates gets all three files, readable only by root and kafka', async () => {
  const { machine, host } = await certified()
  expect(await done(host)).toEqual([])
  for (const file of Object.values(CERTIFICATE_FILES))
    expect(machine.entries.get(file)).toMatchObject({ owner: 'root:kafka', mode: '0640' })
  expect(certificatesIn(machine.entries.get(CERTIFICATE_FILES.trust)!.text).join('')).toBe(authority.trust)
  expect(keyIn(machine.entries.get(CERTIFICATE_FILES.trust)!.text)).toBeUndefined()
})

test("leaf certificates are issued for their node's address, for 825 days", async () => {
  const { machine } = await certified()
  const quorum = firstCertificate(textOf(machine, QUORUM_UNIT))!
  const broker = firstCertificate(textOf(machine, BROKER_UNIT))!
  const [issuer] = certificatesIn(authority.trust).map((pem) => new X509Certificate(pem))
  for (const leaf of [quorum, broker]) {
    expect(leaf.verify(issuer!.publicKey)).toBe(true)
    expect(leaf.checkIP('10.0.1.11')).toBe('10.0.1.11')
    expect(leaf.validToDate.getTime() - leaf.validFromDate.getTime()).toBe(825 * DAY_MS)
  }
  expect([quorum.subject, broker.subject]).toEqual(['CN=demo quorum 1', 'CN=demo broker 1'])
  expect([quorum.keyUsage.length, broker.keyUsage.length]).toEqual([2, 2])
})

test('a plan shows no private keys', async () => {
  const host = hostOf(authority, new MachineInMemory(1, [], new Fate()))
  const { pending } = await lookAtCertificates(host, NOW)
  expect(JSON.stringify(pending)).not.toContain('BEGIN')
  expect(pending.map(({ name, before, after }) => [name, before, after])).toEqual([
    ['/home/kafka/kafka/config/certificates', null, 'root:kafka 0750'],
    [CERTIFICATE_FILES.trust, null, 'a new CA of demo'],
    [CERTIFICATE_FILES[QUORUM_UNIT], null, 'issued for 10.0.1.11'],
    [CERTIFICATE_FILES[BROKER_UNIT], null, 'issued for 10.0.1.11'],
  ])
})

describe('a certificate', () => {
  const file = CERTIFICATE_FILES[QUORUM_UNIT]

  test.each<[string, (text: string) => string, string]>([
    ['altered by hand', (text) => text.replace('-----BEGIN', '\n-----BEGIN'), 'was altered'],
    ['cut off', (text) => text.slice(0, 200), 'has no readable certificate'],
    ['empty', () => '', 'has no readable certificate'],
  ])('is issued again if its file is %s', async (_, edit, flaw) => {
    const { machine, host } = await certified()
    machine.entries.set(file, { ...machine.entries.get(file)!, text: edit(textOf(machine, QUORUM_UNIT)) })
    expect(await done(host)).toEqual([`issued ${file}, as it ${flaw}`])
  })

  test('is issued again after it has expired', async () => {
    const { host } = await certified()
    expect(await done(host, NOW + 824 * DAY_MS)).toEqual([])
    expect(await done(host, NOW + 825 * DAY_MS)).toContain(`issued ${file}, as it expired on 2029-02-23`)
  })

  test('is issued again if the node has another address', async () => {
    const { machine } = await certified()
    const moved = hostOf(authority, machine, '10.0.1.99')
    expect(await done(moved)).toContain(`issued ${file}, as it is not for 10.0.1.99`)
  })

  test('is issued again if the cluster does not trust its authority', async () => {
    const { machine, host } = await certified()
    const stranger = await Authority.make(place(), NOW)
    const leaf = await stranger.issue({ name: 'x', addresses: ['10.0.1.11'], uses: ['client'] }, NOW)
    machine.entries.set(file, { ...machine.entries.get(file)!, text: sealed(leaf) })
    expect(await done(host)).toEqual([`issued ${file}, as it is from a CA that the cluster does not trust`])
  })

  test('is kept if only the mode of its file is wrong', async () => {
    const { machine, host } = await certified()
    machine.entries.set(file, { ...machine.entries.get(file)!, mode: '0644' })
    expect(await done(host)).toEqual([`set owner and mode of ${file}`])
  })
})

test('a certificate that expires within 30 days is reported with the command that renews it', async () => {
  const { host } = await certified()
  expect((await lookAtCertificates(host, NOW + 794 * DAY_MS)).remarks).toEqual([])
  const { pending, remarks } = await lookAtCertificates(host, NOW + 800 * DAY_MS)
  expect(pending).toEqual([])
  expect(remarks).toEqual(
    [QUORUM_UNIT, BROKER_UNIT].map(
      (unit) =>
        `node 1: ${CERTIFICATE_FILES[unit as Unit]} expires in 24 days, on 2029-02-23. To renew it: npm run provision -- rotate-certs`,
    ),
  )
})

describe('with another copy of the authority', () => {
  test('a host that trusts an unknown authority is refused', async () => {
    const { machine } = await certified()
    const other = await Authority.make(place(), NOW)
    await expect(lookAtCertificates(hostOf(other, machine), NOW)).rejects.toThrow(
      /node 1: it trusts CN=authority of demo \(\w{8}\), but \S+authority.pem is of CN=authority of demo \(\w{8}\)/,
    )
  })

  test('a host that already trusts the next authority is refused', async () => {
    const successor = await authority.successor([authority.trust], NOW)
    const { machine } = await certified(successor)
    await expect(lookAtCertificates(hostOf(authority, machine), NOW)).rejects.toThrow('with another copy')
  })

  test("existing certificates stay without the authority's key, but a missing one cannot be issued", async () => {
    const { machine } = await certified()
    const keyless = hostOf(Authority.ofHosts(place(), authority.trust), machine)
    expect(await done(keyless)).toEqual([])
    machine.entries.delete(CERTIFICATE_FILES[BROKER_UNIT])
    await expect(done(keyless)).rejects.toThrow(
      /broker.pem is missing. The key of the CA that the hosts trust is not on this machine \(\S+authority.pem\)/,
    )
  })
})

test('the certificate of a renamed broker stays valid for the name that it advertises until its restart', async () => {
  const { machine, host } = await certified()
  for (const hostName of ['old.internal', 'new.internal']) {
    const plan = {
      ...host.plan,
      node: { ...host.plan.node, hostName },
      serverProperties: 'inter.broker.listener.name=BROKERS',
    }
    for (const { carryOut } of (await lookAtCertificates({ ...host, plan }, NOW)).pending) await carryOut()
  }
  const { subjectAltName } = firstCertificate(machine.entries.get(CERTIFICATE_FILES[BROKER_UNIT])!.text)!
  expect(subjectAltName).toBe('IP Address:10.0.1.11, DNS:new.internal, DNS:old.internal')
})
