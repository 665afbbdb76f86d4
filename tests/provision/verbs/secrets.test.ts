/** The verb `secrets`, and what other verbs do with its file, as a person types them. */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { Checkout, teamWith } from '../../support/checkouts.ts'

const PROGRAM = path.resolve(import.meta.dirname, '../../../provision/main.ts')
const RECOVERY = 'recovery-keys/u-1.key'
/** Nothing listens there, so a verb for hosts fails at once. */
const NO_HOST = {
  name: 'demo',
  nodes: [{ id: 1, address: '10.0.1.11', sshAddress: '127.0.0.1' }],
  ssh: { port: 1 },
}

function provision({ root }: Checkout, key: string, ...words: string[]) {
  const env = { HOME: root, BROKERKIT_AGE_KEY: key, BROKERKIT_AGE_KEY_FILE: '' }
  return execa(process.execPath, [PROGRAM, ...words], { cwd: root, env, reject: false })
}

function describeCluster({ root }: Checkout, cluster: object): void {
  writeFileSync(path.join(root, 'cluster.yaml'), JSON.stringify(cluster))
}

test('new-key needs no cluster.yaml, and never overwrites a key', async () => {
  const ann = await Checkout.of('ann')
  const file = path.join(ann.root, '.config/brokerkit/age.key')
  const { publicKey } = JSON.parse((await provision(ann, '', 'secrets', 'new-key', '--json')).stdout) as {
    publicKey: string
  }
  const text = readFileSync(file, 'utf8')
  expect(await provision(ann, '', 'secrets', 'new-key')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(publicKey),
  })
  expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual([text, 0o600])
})

test('each environment has its own file, also before its machines exist', async () => {
  const ann = await Checkout.of('ann')
  const nodes = [1, 2, 3].map((id) => ({ id }))
  const aws = { region: 'eu-central-1', sshFrom: ['203.0.113.0/24'] }
  describeCluster(ann, { name: 'demo', nodes, aws, environments: { test: {}, live: {} } })
  const added = await provision(ann, '', 'secrets', 'add', 'ann', '--environment', 'live')
  expect(added).toMatchObject({
    stderr: '',
    stdout: expect.stringMatching(/Wrote the private key[^]*Commit and push/),
  })
  expect(['live', 'test'].map((name) => existsSync(path.join(ann.root, `demo-${name}.secrets.age`)))).toEqual(
    [true, false],
  )
})

test('list needs no key', async () => {
  const { job } = await teamWith({ [RECOVERY]: 'aaaa-bbbb' })
  describeCluster(job, NO_HOST)
  expect((await provision(job, '', 'secrets')).stdout).toMatch(
    /ann +age1[^]*recovery-keys\/u-1.key +yes +no$/,
  )
  expect(await provision(job, '', 'secrets', 'remove')).toMatchObject({ exitCode: 64 })
})

test('plan writes no secret to the disk, and a verb that fails still syncs', async () => {
  const { job } = await teamWith({ [RECOVERY]: 'aaaa-bbbb' })
  describeCluster(job, NO_HOST)
  await provision(job, job.privateKey, 'plan')
  expect(existsSync(job.folder)).toBe(false)
  const applied = await provision(job.write({ 'recovery-keys/u-2.key': 'cccc' }), job.privateKey, '--json')
  expect(applied.stderr).toContain('it now has recovery-keys/u-2.key. Commit and push')
  expect([JSON.parse(applied.stdout), job.read(RECOVERY)]).toMatchObject([{ ok: false }, 'aaaa-bbbb'])
})
