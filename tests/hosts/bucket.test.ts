/** The life of a bucket on hosts that begin without one. The tests build on each other, in this order. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'

import { newPrivateKey, publicKeyOf, unseal } from '../../common/security/age.ts'
import { CONFIG_FOLDER, HOME } from '../../provision/commands/host-layout.ts'
import { createProgress } from '../../provision/operator/progress.ts'
import { secretsFileOf } from '../../provision/secrets/secrets-file.ts'
import { addNode } from '../../provision/verbs/add-node.ts'
import { apply } from '../../provision/verbs/apply.ts'
import { destroy } from '../../provision/verbs/destroy.ts'
import { masterKey } from '../../provision/verbs/master-key.ts'
import { plan } from '../../provision/verbs/plan.ts'
import { replaceNode } from '../../provision/verbs/replace-node.ts'
import { set } from '../../provision/verbs/set.ts'
import { status } from '../../provision/verbs/status.ts'
import { folderOf } from '../../provision/verbs/target.ts'
import type { VerbOf } from '../../provision/verbs/verb.ts'
import { seaweedfs } from '../setup/seaweedfs.ts'
import { BUCKET, LOGIN, startHostsBucket, type HostsBucket } from '../support/hosts-bucket.ts'
import { both, describeWith } from '../support/requires.ts'
import { S3_CREDENTIALS } from '../support/seaweedfs.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'
import { waitUntil } from '../support/wait-until.ts'

const newPath = tempFolder()

await describeWith(both(hostsWithEtcd, seaweedfs), 'hosts with a bucket', ([needed, store]) => {
  const used = useHosts(needed, { bare: true, stock: true, count: 4, nodes: [1, 2, 3] })
  let bucket: HostsBucket

  beforeAll(async () => {
    bucket = await startHostsBucket(store, used.trial, newPath('bucket'))
    used.trial.keys = { security: 'none', broker: { processes: 1 } }
    await used.trial.provision()
    write({ bucket: bucket.line, ui: { enabled: false } })
  }, 600_000)
  afterAll(() => bucket?.stop())

  const write = (keys: object): void => void (used.trial.keys = { ...used.trial.keys, ...keys })
  const secretsFile = (): string => secretsFileOf(folderOf(used.trial.target()))
  const read = (key: string): Promise<Buffer> => bucket.server.read(BUCKET, key)

  /** Resolves to all that the verb prints, which must not have the login. */
  async function run<O>(verb: VerbOf<O>, options: NoInfer<O>, ...words: string[]): Promise<string> {
    await used.trial.writeClusterFile()
    let said = ''
    const progress = createProgress({ write: (text) => (said += text) })
    const { text, json } = await verb.perform(
      { ...(await used.trial.placeOfFile()), progress },
      options,
      words,
    )
    expect(said + text + JSON.stringify(json)).not.toContain(S3_CREDENTIALS.secretAccessKey)
    return said + text
  }

  /** Each broker leads one partition of the new topic. */
  async function expectUploads(topic: string, partitions: number, prefix = 'trial'): Promise<void> {
    await used.client.createTopic(topic, { partitions })
    for (let index = 0; index < partitions; index++)
      await used.client.write(topic, index, [`${topic}-${index}`])
    const hasAll = async (): Promise<boolean> => {
      const keys = (await bucket.server.keys(BUCKET, `${prefix}/`)).filter((key) => key.endsWith('.log'))
      const all = (await Promise.all(keys.map((key) => read(key).catch(() => '')))).join()
      return Array.from({ length: partitions }).every((_, index) => all.includes(`${topic}-${index}`))
    }
    await waitUntil(hasAll, `the bucket has ${topic}`, 90_000)
  }

  async function expectSecrets(prefix = 'trial'): Promise<void> {
    expect(String(await read(`${prefix}/secrets.age`))).toBe(readFileSync(secretsFile(), 'utf8'))
  }

  test('a wrong login is refused before any broker restarts', async () => {
    const before = await used.trial.invocations('broker')
    writeFileSync(bucket.line.loginFile, LOGIN.replace('test-secret', 'wrong'))
    await expect(run(apply, {})).rejects.toThrow(/rejects the credentials.*bucket.loginFile/)
    expect(await used.trial.invocations('broker')).toEqual(before)
  })

  test('apply starts the backup, and a teammate needs no login', async () => {
    writeFileSync(bucket.line.loginFile, LOGIN)
    expect(await run(plan, {})).toContain(`+ bucket ${bucket.line.url}/trial`)
    expect(await run(apply, {})).toContain('KEEP A COPY OF YOUR AGE KEY')
    await expectUploads('first', 3)
    expect(await run(status, {})).toMatch(/^bucket +\d+ s behind, has [\d.]+ MiB$/m)
    await expectSecrets()
    rmSync(bucket.line.loginFile)
    expect(await run(apply, {})).toContain('0 changed, 0 started, 0 restarted')
  })

  test('new secrets and people reach the bucket', async () => {
    await run(masterKey, {}, 'main')
    const key = await newPrivateKey()
    expect(String(await unseal([bucket.ageKey], String(await read('trial/secrets.age'))))).toContain(
      'main.key',
    )
    const { stdout } = await used.trial.commandLine('secrets', 'add', 'spare', (await publicKeyOf(key))!)
    expect(stdout).toContain('only after: npm run provision -- apply')
    expect(await run(apply, {})).toContain('0 restarted')
    await expectSecrets()
    const opens = async (): Promise<boolean> =>
      unseal([key], await read('trial/metadata.age')).then(Boolean, () => false)
    await waitUntil(opens, 'the new key opens the metadata', 60_000)
  })

  test('a bucket that is away blocks nothing, and new nodes upload later', async () => {
    bucket.isAway = true
    await run(set, {}, 'log.retention.ms=86400000')
    expect(await run(apply, {})).toContain('may lack the latest secrets')
    await used.trial.machines.replace(used.trial.host(1))
    await run(replaceNode, { node: 1 })
    used.trial.nodes = [1, 2, 3, 4]
    await run(addNode, { node: 4 })
    bucket.isAway = false
    await expectUploads('grown', 4)
  })

  test('destroy keeps the backup, and a new cluster neither writes there nor makes a key', async () => {
    expect(await run(destroy, { clusterName: 'trial', deleteData: true })).toContain('/trial stays')
    const [folder, before] = [folderOf(used.trial.target()), await bucket.server.keys(BUCKET)]
    for (const lost of [folder, secretsFile()]) rmSync(lost, { recursive: true })
    writeFileSync(bucket.line.loginFile, LOGIN)
    used.trial.nodes = [1, 2, 3]
    await expect(run(apply, {})).rejects.toThrow(/restore --from-bucket\n.*choose another prefix/)
    expect([`${folder}/certificates`, secretsFile()].filter((file) => existsSync(file))).toEqual([])
    expect(await bucket.server.keys(BUCKET)).toEqual(before)
  })

  test('a new cluster with extra brokers takes another prefix, and can end its backup', async () => {
    write({ bucket: { ...bucket.line, url: `${bucket.line.url}/second` }, broker: { processes: 2 } })
    await run(apply, {})
    await expectSecrets('second')
    await expectUploads('extra', 6, 'second')
    // sudo logs this command, so it must not have the secret itself.
    const withLogin = `sed -n 's/^aws_secret_access_key = //p' ${CONFIG_FOLDER}/bucket-login | grep -rlFf - ${CONFIG_FOLDER} ${HOME}/*.log /var/log /var/lib/brokerkit /dev/shm`
    expect(await used.trial.onHost(1, withLogin)).toBe(`${CONFIG_FOLDER}/bucket-login`)
    write({ bucket: false })
    expect(await run(apply, {})).toContain('MAY LOSE RECORDS: bucket.url')
    expect(
      await used.trial.onHost(1, `ls ${CONFIG_FOLDER}; cat ${CONFIG_FOLDER}/server.properties`),
    ).not.toContain('bucket')
  })
})
