import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { Authority } from '../../../provision/certificates/authority.ts'
import { authorityOf } from '../../../provision/certificates/cluster-authority.ts'
import { parseClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { inventoryFromClusterFile } from '../../../provision/cluster-file/inventory.ts'
import { seal } from '../../../common/security/age.ts'
import { copiesOf, risksOf } from '../../../provision/secrets/copies.ts'
import { useSecrets } from '../../../provision/secrets/guard.ts'
import { AUTHORITY, fingerprintOf } from '../../../provision/secrets/kinds.ts'
import { labelText } from '../../../provision/secrets/label.ts'
import { secretOf } from '../../../provision/secrets/merge.ts'
import { addPerson, removePerson } from '../../../provision/secrets/people.ts'
import { syncSecrets } from '../../../provision/secrets/sync.ts'
import { RecoveryKeys } from '../../../provision/steps/recovery-keys.ts'
import { ensureHostKeys } from '../../../stacks/host-keys.ts'
import { Checkout, teamWith } from '../../support/checkouts.ts'
import { commitAll, git } from '../../support/git.ts'

const [KEY, RETIRED, RECOVERY] = ['master-keys/pii.key', 'master-keys/pii.retired', 'recovery-keys/u-1.key']
const [V1, V2, V3] = [1, 2, 3].map(() => `${randomBytes(32).toString('base64')}\n`) as [
  string,
  string,
  string,
]
const NOTHING_IN_USE = { authorities: [], usersAuthorities: [], masterKeys: [] }

async function newAuthority(): Promise<string> {
  const maker = await Checkout.of('maker')
  await (await Authority.make({ cluster: 'demo', folder: maker.folder }, Date.now())).save()
  return maker.read(AUTHORITY)!
}

const [CA1, CA2, CA3] = [await newAuthority(), await newAuthority(), await newAuthority()]
const ALL = {
  [AUTHORITY]: CA1,
  'certificates/users-authority.pem': CA3,
  [KEY]: V2,
  [RETIRED]: V1,
  [RECOVERY]: 'aaaa-bbbb',
  'host-keys/demo-1': 'private\n',
  'host-keys/demo-1.pub': 'public\n',
}

/** Leaves in `ours` what git makes of two changes of the file. */
async function conflict(ours: Checkout, base: Checkout, theirs: Checkout, ...flags: string[]): Promise<void> {
  await execa('git', ['merge-file', ...flags, ours.file, base.file, theirs.file], { reject: false })
  expect(ours.sealed).toContain('<<<<<<<')
}

const setAside = ({ folder }: Checkout): string[] =>
  readdirSync(path.join(folder, 'set-aside')).map((name) =>
    readFileSync(path.join(folder, 'set-aside', name), 'utf8'),
  )

test('a fresh clone with one key gets every secret, and nothing else', async () => {
  const { job } = await teamWith({ ...ALL, 'terraform.tfstate': '{}' })
  expect(await job.sync()).toMatchObject({ fileChanged: false, notes: [] })
  for (const [name, text] of Object.entries(ALL))
    expect([job.read(name), statSync(path.join(job.folder, name)).mode & 0o777]).toEqual([text, 0o600])
  expect([job.read('terraform.tfstate'), job.read('.gitignore')]).toEqual([undefined, '*\n'])
})

test('the file shows no secret', async () => {
  const { ann } = await teamWith(ALL)
  const bytes = Buffer.from(ann.sealed.replaceAll(/-----.*/g, ''), 'base64').toString('latin1')
  const shown = bytes + JSON.stringify(await copiesOf(ann.folder)) + ann.read('secrets-synced.json')
  expect(bytes).toMatch(/^age-encryption.org\/v1\n/)
  for (const part of [V1.trim(), V2.trim(), 'aaaa-bbbb', CA1.split('\n')[2]!])
    expect(shown).not.toContain(part)
})

test.each([
  ['CRLF', (text: string) => Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
])('a file in %s opens, and is not written again', async (_name, encode) => {
  const { job } = await teamWith(ALL)
  const bytes = encode(job.sealed)
  writeFileSync(job.file, bytes)
  await job.sync()
  expect([job.read(KEY), readFileSync(job.file).equals(bytes)]).toEqual([V2, true])
})

describe('a retired version and a replaced authority', () => {
  async function rotated(): ReturnType<typeof teamWith> {
    const team = await teamWith({ [AUTHORITY]: CA1, [KEY]: V1 })
    await team.ann.write({ [AUTHORITY]: CA2, [KEY]: V2, [RETIRED]: V1 }).sync()
    return team
  }
  const state = (one: Checkout) => [AUTHORITY, KEY, RETIRED].map((name) => one.read(name))

  test('do not come back from a stale folder', async () => {
    const { ann, bob } = await rotated()
    expect(await bob.pull(ann).sync()).toMatchObject({ fileChanged: false })
    expect(state(bob)).toEqual([CA2, V2, V1])
  })

  test('do not come back from a copied folder that was never synced', async () => {
    const { ann, job } = await rotated()
    expect(
      await job
        .write({ [AUTHORITY]: CA1, [KEY]: V1 })
        .pull(ann)
        .sync(),
    ).toMatchObject({ fileChanged: false })
    expect(state(job)).toEqual([CA2, V2, V1])
  })

  test('do not come back from a folder that is older than the whole file', async () => {
    const { job } = await teamWith({ [AUTHORITY]: CA2, [KEY]: V2, [RETIRED]: V1 })
    const { notes } = await job.write({ [AUTHORITY]: CA1, [KEY]: V1 }).sync()
    expect([...state(job), ...setAside(job)]).toEqual([CA2, V2, V1, CA1])
    expect(notes[0]).toMatch(/two different copies of certificates\/authority.pem.* cp /)
  })

  test('do not come back from a stale file', async () => {
    const { ann, bob } = await rotated()
    await ann.pull(bob).sync()
    await bob.pull(ann).sync()
    expect([state(ann), state(bob)]).toEqual([0, 1].map(() => [CA2, V2, V1]))
  })

  test('do not come back from a stale file after the folder has lost the new one', async () => {
    const { ann, bob } = await rotated()
    rmSync(path.join(ann.folder, AUTHORITY))
    await expect(ann.pull(bob).sync()).rejects.toThrow('was replaced since. Pull the latest file')
  })

  test('come back for everybody if a person puts them into a current folder', async () => {
    const { ann, bob } = await rotated()
    await bob.pull(ann).sync()
    await ann.write({ [AUTHORITY]: CA1, [KEY]: V2 + V1 }).sync()
    await bob.pull(ann).sync()
    expect(state(bob)).toEqual([CA1, V2 + V1, V1])
  })

  test('the authority is not used by a command without a key', async () => {
    const { ann, bob } = await rotated()
    bob.pull(ann).use('')
    const text = JSON.stringify({ name: 'demo', nodes: [{ id: 1, address: '10.0.1.11' }] })
    const clusterFile = parseClusterFile(text, path.join(bob.root, 'cluster.yaml'))
    const used = await authorityOf({ clusterFile, inventory: inventoryFromClusterFile(clusterFile)! }, [], 0)
    expect(CA1).not.toContain(used.trust)
  })
})

test('a version that somebody deletes by hand is kept as retired, and a former recovery key is set aside', async () => {
  const { ann, job } = await teamWith({ [KEY]: V2 + V1, [RECOVERY]: 'old' })
  await ann.write({ [KEY]: V2, [RECOVERY]: 'new' }).sync()
  await job.pull(ann).sync()
  expect([job.read(KEY), job.read(RETIRED), job.read(RECOVERY), ...setAside(job)]).toEqual([
    V2,
    V1,
    'new',
    'old',
  ])
})

test('a deleted or emptied secret comes back, and a damaged one does not reach the file', async () => {
  const { ann } = await teamWith(ALL)
  const before = ann.sealed
  rmSync(path.join(ann.folder, AUTHORITY))
  expect((await ann.write({ [RECOVERY]: '' }).sync()).opened.toSorted()).toEqual([AUTHORITY, RECOVERY])
  await expect(ann.write({ [KEY]: 'garbage' }).sync()).rejects.toThrow('pii.key is damaged. Move it away')
  expect(ann.sealed).toBe(before)
})

describe('after two people have changed the file at once', () => {
  test.each([[[]], [['--diff3']]])(
    'sync resolves the conflict of git %j, and loses nothing',
    async (flags) => {
      const { ann, bob, job } = await teamWith({ [AUTHORITY]: CA1, [KEY]: V1 })
      await ann.write({ [AUTHORITY]: CA2, [KEY]: V2 + V1 }).sync()
      await bob.write({ [AUTHORITY]: CA3, [KEY]: V3 + V1, [RECOVERY]: 'r' }).sync()
      await conflict(bob, job, ann, ...flags)
      expect(await risksOf(bob.folder, NOTHING_IN_USE)).toMatchObject([{ kind: 'secrets-file-unusable' }])
      expect((await bob.sync()).notes[0]).toContain('git add demo.secrets.age')
      expect(await ann.pull(bob).sync()).toMatchObject({ fileChanged: false })
      expect([ann.read(KEY), ann.read(RECOVERY), ann.read(AUTHORITY), ...setAside(ann)]).toEqual([
        V3 + V1 + V2,
        'r',
        CA3,
        CA2,
      ])
    },
  )

  test('a person may take the other side, because the next sync adds the own secrets again', async () => {
    const { ann, bob } = await teamWith({})
    await ann.write({ [KEY]: V1 }).sync()
    await bob.write({ [RECOVERY]: 'r' }).sync()
    expect(await bob.pull(ann).sync()).toMatchObject({ opened: [KEY], sealed: [RECOVERY] })
  })

  test('a removal on one side counts', async () => {
    const { ann, bob, job } = await teamWith({})
    await removePerson(ann.use(), 'job')
    await bob.write({ [KEY]: V1 }).sync()
    await conflict(bob, job, ann)
    expect((await bob.sync()).notes.join()).toContain('job was removed, but this copy')
    await expect(job.pull(bob).sync()).rejects.toThrow('was removed from it')
  })
})

test('doctor names a version of a master key that only a colleague has', async () => {
  const { ann } = await teamWith({ [KEY]: V1 })
  const problemsWith = async (version: string): Promise<string[]> => {
    const wrapping = [{ master: 'pii', masterVersion: fingerprintOf(KEY, version)! }]
    const risks = await risksOf(ann.folder, { ...NOTHING_IN_USE, masterKeys: ['pii'], wrapping })
    return risks.map(({ problem }) => problem)
  }
  expect(await problemsWith(V1)).toEqual([])
  expect(await problemsWith(V2)).toEqual([
    expect.stringContaining('the latest version of the master key pii is neither'),
  ])
})

describe('a removed person', () => {
  test('gets no new secret after a revert of the removal, also from a fresh clone', async () => {
    const { ann, bob, job } = await teamWith({})
    git(job.root, 'init')
    commitAll(job.root)
    await removePerson(ann.use(), 'bob')
    commitAll(job.pull(ann).root)
    git(job.root, 'revert', '--no-edit', 'HEAD')
    expect(await risksOf(job.folder, NOTHING_IN_USE)).toMatchObject([
      { problem: 'bob was removed, but can open this demo.secrets.age' },
    ])
    expect((await job.write({ [KEY]: V1 }).sync()).notes.join()).toContain('bob was removed, but this copy')
    await expect(bob.pull(job).sync()).rejects.toThrow('was removed from it')
  })

  test('gets a list of what to rotate, again on request', async () => {
    const { ann } = await teamWith(ALL)
    const { rotate, notes } = await removePerson(ann.use(), 'bob')
    expect(notes).toEqual([expect.stringContaining('Commit and push')])
    expect(rotate.map(({ how }) => how)).toEqual([
      expect.stringMatching(/rotate-certs --new-ca$/),
      expect.stringMatching(/rotate-certs --new-users-ca$/),
      expect.stringMatching(/^ssh-keygen .*demo-1;/),
      expect.stringMatching(/master-key pii --rotate.*master-key pii --retire$/),
      expect.stringContaining('Replace a recovery key'),
    ])
    expect(await removePerson(ann.folder, 'bob')).toMatchObject({ rotate, fileChanged: false })
  })

  test('is never the last one, nor an unknown one', async () => {
    const ann = await Checkout.of('ann')
    await addPerson(ann.use(), 'ann')
    await expect(removePerson(ann.folder, 'ann')).rejects.toThrow('has the last key')
    await expect(removePerson(ann.folder, 'eve')).rejects.toThrow(/eve is not in .* It has: ann/)
  })
})

test('add refuses wrong words, and quotes no private key', async () => {
  const [{ ann, bob }, eve] = [await teamWith({}), await Checkout.of('eve')]
  const refusal = (name: string, key?: string) => addPerson(ann.use(), name, key).catch(String)
  expect(await refusal('eve', eve.privateKey)).toMatch(/^[^1]*that is a private key[^1]*age1$/)
  expect(await refusal('eve', eve.publicKey.slice(0, -1))).toContain('not a public age key')
  expect(await refusal(eve.publicKey)).toContain('comes first')
  expect(await refusal('a b', eve.publicKey)).toContain('is not a valid name')
  expect(await refusal('bob', eve.publicKey)).toContain('with another key')
  expect(await refusal('eve', bob.publicKey)).toContain('already, as bob')
  expect(await refusal('bob', bob.publicKey)).toMatchObject({ fileChanged: false })
  await expect(addPerson(eve.use(), 'bob', bob.publicKey)).rejects.toThrow('Add yourself first')
})

test('a sync names the people that somebody else has added', async () => {
  const [{ ann, bob }, eve] = [await teamWith({}), await Checkout.of('eve')]
  await addPerson(ann.use(), 'eve', eve.publicKey)
  expect((await bob.pull(ann).sync()).notes).toEqual(['Somebody has let eve into demo.secrets.age.'])
})

test.each([
  ['is empty', () => ''],
  ['is cut off', (text: string) => text.slice(0, -200)],
  [
    'has a changed content',
    (text: string) => text.replace(/\n(.{64})\n(.{64})\n(.*\n-----END)/, '\n$2\n$1\n$3'),
  ],
])('a file that %s is refused and left alone', async (_name, damage) => {
  const { ann } = await teamWith(ALL)
  const text = damage(ann.sealed)
  writeFileSync(ann.file, text)
  await expect(ann.write({ [KEY]: V3 }).sync()).rejects.toThrow(
    /is damaged.*git checkout HEAD -- demo.secrets.age/,
  )
  expect(ann.sealed).toBe(text)
})

test.each(['../../escaped', 'host-keys/../../escaped', 'set-aside/..', 'terraform.tfstate'])(
  'a file with the name %s in it is refused',
  async (name) => {
    const ann = await Checkout.of('ann')
    const people = [{ name: 'ann', publicKey: ann.publicKey }]
    const label = labelText({ people, removed: [] }, new Map([[name, secretOf('x')]]))
    writeFileSync(ann.file, await seal([ann.publicKey], JSON.stringify({ [name]: 'x' }), label))
    await expect(ann.sync()).rejects.toThrow('is damaged')
    expect(readdirSync(ann.root)).toEqual(['demo.secrets.age'])
  },
)

describe('a checkout with the file but without a key', () => {
  test('makes no authority, recovery key or host key', async () => {
    const { job } = await teamWith(ALL)
    const folder = job.use('')
    const why = /was not made.*no age key here[^]*If nobody can open the file/
    await expect((await Authority.make({ cluster: 'demo', folder }, Date.now())).save()).rejects.toThrow(why)
    const keys = new RecoveryKeys({ path: path.join(job.root, 'cluster.yaml'), name: 'demo' })
    await expect(keys.make('u-2')).rejects.toThrow(why)
    await expect(ensureHostKeys(folder, ['demo-1'])).rejects.toThrow(why)
    expect(existsSync(folder)).toBe(false)
  })

  test('may run a command, and hears how to get in', async () => {
    const [{ ann }, eve, lines] = [await teamWith(ALL), await Checkout.of('eve'), [] as string[]]
    expect(await useSecrets(eve.pull(ann).use(), (line) => lines.push(line))).toBeUndefined()
    expect(lines.join()).toContain(`secrets add YOUR-NAME ${eve.publicKey}`)
  })

  test.each(['age1notprivate', 'AGE-SECRET-KEY-1CUT'])('names the variable if it has %s', async (key) => {
    const { job } = await teamWith(ALL)
    const message = await syncSecrets(job.use(key)).then(() => '', String)
    expect([message.includes('BROKERKIT_AGE_KEY'), message.includes(key)]).toEqual([true, false])
  })
})

test('a secret that a command has made goes into the file afterwards', async () => {
  const [{ ann, job }, lines] = [await teamWith(ALL), [] as string[]]
  const sealSecrets = await useSecrets(job.use(), (line) => lines.push(line))
  const keys = await ensureHostKeys(job.folder, ['demo-1', 'demo-2'])
  await sealSecrets!()
  expect(lines).toEqual([expect.stringMatching(/now has host-keys\/demo-2, .*Commit and push/)])
  await ann.pull(job).sync()
  expect([...keys.values()].map(({ publicKey }) => publicKey)).toEqual([
    'public',
    ann.read('host-keys/demo-2.pub')!.trim(),
  ])
})

test('doctor warns until each secret is in a committed file that two keys open', async () => {
  const [ann, bob] = [await Checkout.of('ann'), await Checkout.of('bob')]
  const git = (...words: string[]) =>
    execa('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', '-c', 'commit.gpgsign=false', ...words], {
      cwd: ann.root,
    })
  const inUse = { ...NOTHING_IN_USE, authorities: [fingerprintOf(AUTHORITY, CA1)!] }
  const fixes = async (used: Parameters<typeof risksOf>[1] = inUse): Promise<string> =>
    (await risksOf(ann.use(''), used)).map(({ command }) => command).join('\n')
  await git('init')
  expect(await fixes()).toMatch(/If it is lost: .* rotate-certs --new-ca$/)
  ann.write({ [AUTHORITY]: CA1 })
  expect(await fixes()).toBe('npm run provision -- secrets add YOUR-NAME')
  await addPerson(ann.use(), 'ann')
  expect(await fixes()).toMatch(/^commit and push .*\n.*secrets add NAME PUBLIC-KEY$/)
  await addPerson(ann.use(), 'bob', bob.publicKey)
  await git('add', '.')
  await git('commit', '-m', 'secrets')
  expect([await fixes(), (await git('ls-files')).stdout]).toEqual(['', 'demo.secrets.age'])
  ann.write({ [KEY]: V1 })
  expect(await fixes()).toBe('npm run provision -- secrets sync')
  rmSync(ann.folder, { recursive: true })
  expect(await fixes()).toBe('')
  expect(await fixes({ ...inUse, masterKeys: ['pii'] })).toMatch(/master-key pii$/)
  expect(await fixes({ ...inUse, authorities: [fingerprintOf(AUTHORITY, CA2)!] })).toMatch(/--new-ca$/)
})
