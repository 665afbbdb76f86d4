/**
 * Two people and a CI job work on a secure cluster that the last release made, while a client writes. They use the real command
 * line, and the job runs the steps that docs/team.md prints. The tests build on each other.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'
import { parse, stringify } from 'yaml'

import { unpackFormerRelease } from '../support/former-release.ts'
import { commitAll, git } from '../support/git.ts'
import { Ledger, type Login } from '../support/ledger.ts'
import { CHECKOUT } from '../support/provisioned-hosts.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { clientOf, hostsWithEtcd, TOPIC, useHosts } from '../support/use-hosts.ts'
import type { WireClient } from '../support/wire-client.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const newPath = tempFolder()

interface Ran {
  readonly exitCode?: number
  readonly all: string
}

await describeWith(hostsWithEtcd, 'a team', (needed) => {
  const used = useHosts(needed, { bare: true, stock: true })
  const [kit, former, origin, ann, bob, home] = ['kit', 'former', 'origin', 'ann', 'bob', 'home'].map(
    newPath,
  ) as [string, string, string, string, string, string]
  let client: WireClient
  let ledger: Ledger

  const shell = (cwd: string, line: string, env: Record<string, string> = {}): Promise<Ran> =>
    execa('bash', ['-ec', line], {
      cwd,
      all: true,
      reject: false,
      env: { HOME: home, BROKERKIT_OPERATOR: path.basename(cwd).replace(/^\d+-/, ''), ...env },
    })
  const provision = (cwd: string, words: string): Promise<Ran> =>
    shell(cwd, `npm run --silent provision -- ${words}`)
  const withKit = (root: string, words: string): Promise<Ran> =>
    shell(ann, `${process.execPath} ${root}/provision/main.ts ${words}`)
  const succeeds = async (running: Promise<Ran>): Promise<string> => {
    const { exitCode, all } = await running
    if (exitCode !== 0) throw new Error(`exit code ${exitCode}:\n${all}`)
    return all
  }
  const push = (folder: string): void => {
    commitAll(folder)
    git(folder, 'push', 'origin', 'HEAD:main')
  }

  /** Runs a step of the page's workflow in a fresh clone of the last commit. Only a step that names the age key gets it. */
  function job(name: string): Promise<Ran> {
    const page = readFileSync(path.join(ROOT, 'docs/team.md'), 'utf8')
    type Workflow = { jobs: { cluster: { steps: { name?: string; run: string; env?: object }[] } } }
    const { steps } = (parse(/```yaml\n(.*?)```/s.exec(page)![1]!) as Workflow).jobs.cluster
    const { run, env = {} } = steps.find((step) => step.name === name)!
    const folder = newPath('ci')
    git(origin, 'clone', '--depth=1', `file://${origin}`, folder)
    const key = 'BROKERKIT_AGE_KEY' in env && {
      BROKERKIT_AGE_KEY: readFileSync(path.join(home, 'ci.key'), 'utf8'),
    }
    return shell(folder, run, { HOME: folder, ...key })
  }

  afterAll(async () => {
    await ledger?.close()
    await client?.close()
  })

  test('upgrade takes over the untouched cluster without a failed send', async () => {
    for (const folder of [origin, home]) mkdirSync(folder)
    for (const name of CHECKOUT) cpSync(path.join(ROOT, name), path.join(kit, name), { recursive: true })
    await execa('ln', ['-s', path.join(ROOT, 'node_modules'), kit])
    unpackFormerRelease(former)
    git(origin, 'init', '--bare', '--initial-branch=main')
    git(origin, 'clone', origin, ann)
    const { hosts, machines } = used.trial
    const file = {
      name: 'trial',
      nodes: hosts.map(({ id, address, hostKey }) => ({ id, address, hostKeys: [hostKey] })),
      ssh: { identityFile: machines.identityFile },
      quorum: { etcd: { file: needed[1].path } },
      accept: ['os', 'cores', 'memory'],
    }
    writeFileSync(path.join(ann, 'cluster.yaml'), stringify({ ...file, broker: { processes: 1 } }))
    const scripts = { provision: `${process.execPath} ${kit}/provision/main.ts` }
    writeFileSync(path.join(ann, 'package.json'), JSON.stringify({ scripts }))
    writeFileSync(path.join(ann, '.gitignore'), '.brokerkit/\n')
    const { firstUser } = JSON.parse(await succeeds(withKit(former, 'apply --json'))) as { firstUser: Login }
    push(ann)
    client = clientOf(used.trial.bootstrap, firstUser)
    await client.createTopic(TOPIC)
    await client.waitForIsr(TOPIC, 3)
    ledger = await Ledger.open(used.trial.bootstrap, TOPIC, 0, firstUser)
    ledger.startWriting(500)
    expect(await succeeds(provision(ann, 'upgrade'))).toContain('All nodes use')
    await succeeds(provision(ann, 'apply'))
    expect(ledger.failures).toEqual([])
  })

  test("a stale checkout and the job do not undo a colleague's longer retention", async () => {
    await succeeds(provision(ann, 'secrets add ann'))
    const [publicKey] = /age1\w+/.exec(await succeeds(provision(ann, 'secrets new-key --out ~/ci.key')))!
    await succeeds(provision(ann, `secrets add ci ${publicKey}`))
    push(ann)
    git(origin, 'clone', origin, bob)
    await succeeds(provision(bob, 'set log.retention.hours=720'))
    const refusal = /run \d+: set by bob at .*\n +broker.settings.log.retention.hours: \(not set\) → 720/
    for (const ran of [await provision(ann, 'apply'), await job('apply'), await job('plan')])
      expect(ran).toMatchObject({ exitCode: 1, all: expect.stringMatching(refusal) })
    expect(await used.trial.onHost(2, 'cat /home/kafka/kafka/config/server.properties')).toContain(
      'hours=720',
    )
  })

  test('the job applies a deliberate return to the shorter retention, which plan has marked', async () => {
    push(bob)
    git(bob, 'revert', '--no-edit', 'HEAD')
    push(bob)
    expect(await succeeds(job('plan'))).toMatch(
      /DELETES RECORDS: retention.ms: \d+ \(30 days\) → \d+ \(7 days\), for topic.* ledger/,
    )
    expect((await job('drift')).exitCode).toBe(2)
    await succeeds(job('apply'))
    await succeeds(job('drift'))
    expect(await succeeds(provision(ann, 'history'))).toMatch(/apply by ci .*\n.*hours: 720 → \(not set\)/)
  })

  test('the job does not undo a rollback', async () => {
    await succeeds(provision(bob, 'rollback'))
    expect(await job('apply')).toMatchObject({ exitCode: 1, all: expect.stringContaining('rollback by bob') })
    await ledger.stopWriting()
    expect(ledger.failures).toEqual([])
    expect(await client.readAll(TOPIC, 0)).toEqual(ledger.acknowledged)
  })
})
