/** The operator's own certificate and the users' authority, on machines in memory. */
import { writeFile } from 'node:fs/promises'

import { firstCertificate } from '../../../common/runtime/pem.ts'
import type { Applied } from '../../../provision/apply/apply.ts'
import { replaceUsersAuthority } from '../../../provision/apply/rotation.ts'
import { wantedSecurity } from '../../../provision/apply/wanted-security.ts'
import { Authority } from '../../../provision/certificates/authority.ts'
import { isVouchedFor } from '../../../provision/certificates/host-certificates.ts'
import { issueUserCertificate, usersAuthorityOf } from '../../../provision/certificates/cluster-authority.ts'
import { CERTIFICATE_FILES, CLIENT_CERTIFICATE_FILES } from '../../../provision/commands/host-layout.ts'
import { readOwnCertificate } from '../../../provision/steps/client-certificates.ts'
import { CLUSTER_FILE, NODES, ProvisioningTrial } from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const ALL = NODES.map(({ address }) => address)
const newPlace = () => ({ cluster: 'demo', folder: newPath('demo') })

/** Returns a file with a key and its certificate, as Windows saves it. */
async function ownFile(addresses = ALL, nowMs = Date.now()): Promise<string> {
  const company = await Authority.make(newPlace(), nowMs)
  const pem = await company.issue({ name: 'kafka', addresses, uses: ['server'] }, nowMs)
  const file = newPath('own.pem')
  await writeFile(file, `\uFEFF${pem.replaceAll('\n', '\r\n')}`, 'utf16le')
  return file
}

async function applyOwn(trial: ProvisioningTrial, certificate: string, key = certificate): Promise<Applied> {
  const tls = { certificate, key }
  const security = await wantedSecurity(trial.hosts(), { ...CLUSTER_FILE, tls })
  const forClients = await readOwnCertificate(tls)
  return trial.apply(
    {},
    false,
    trial.hosts({ security }).map((host) => ({ ...host, forClients })),
  )
}

test("the operator's certificate is renewed without a restart, and its key is never shown", async () => {
  const [trial, file] = [new ProvisioningTrial(), await ownFile()]
  expect(JSON.stringify(await applyOwn(trial, file))).not.toContain('PRIVATE KEY')
  expect((await applyOwn(trial, file)).changes).toEqual([])
  const changes = NODES.map(() => ({ what: `changed ${CLIENT_CERTIFICATE_FILES.forClients}` }))
  expect(await applyOwn(trial, await ownFile())).toMatchObject({ changes, deeds: [] })
})

test('a certificate that clients would refuse reaches no host', async () => {
  const trial = new ProvisioningTrial()
  await expect(applyOwn(trial, await ownFile(ALL.slice(1)))).rejects.toThrow('is not for 10.0.1.11')
  await expect(applyOwn(trial, await ownFile(ALL, Date.UTC(2020)))).rejects.toThrow('expired on 2022')
  await expect(applyOwn(trial, await ownFile(), await ownFile())).rejects.toThrow('is not the key of')
  await expect(applyOwn(trial, newPath('missing.pem'))).rejects.toThrow('cannot be read')
  const [key, authority] = [await ownFile(), await ownFile()]
  await expect(readOwnCertificate({ certificate: key, key, authority })).rejects.toThrow(
    'has issued no certificate',
  )
  expect(trial.fate.commands).toBe(0)
})

test("the quorum does not trust users, and only rotate-certs replaces the users' authority", async () => {
  const [trial, place] = [new ProvisioningTrial(), newPlace()]
  const hostsWith = (usersAuthority: Authority) => trial.hosts().map((host) => ({ ...host, usersAuthority }))
  const hosts = hostsWith(await usersAuthorityOf(place, trial.hosts(), Date.now()))
  await trial.apply({}, false, hosts)
  const shop = firstCertificate(await issueUserCertificate(place, hosts, 'shop', Date.now()))!
  const trusts = (file: string): boolean => isVouchedFor(shop, trial.machine(3).entries.get(file)!.text)
  expect([
    shop.subject,
    trusts(CLIENT_CERTIFICATE_FILES.usersTrust),
    trusts(CERTIFICATE_FILES.trust),
  ]).toEqual(['CN=shop', true, false])
  await expect(issueUserCertificate(newPlace(), hosts, 'shop', Date.now())).rejects.toThrow(
    'users-authority.pem is missing',
  )
  const other = await usersAuthorityOf(newPlace(), [], Date.now())
  await expect(trial.apply({}, false, hostsWith(other))).rejects.toThrow('--new-users-ca')
  await replaceUsersAuthority(hosts, { ...trial.options(), newAuthority: false, tell: () => {} })
  expect(trusts(CLIENT_CERTIFICATE_FILES.usersTrust)).toBe(false)
})
