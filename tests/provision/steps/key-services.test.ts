/** The machines are in memory and have no network. tests/hosts/aws-login.test.ts runs the unit. */
import { encodeWrappedKey } from '../../../broker/encryption/wrapped-key.ts'
import { dataKeyKey } from '../../../broker/metadata/keys.ts'
import { carryOut, lookAtAll } from '../../../provision/apply/apply.ts'
import type { ClusterView } from '../../../provision/cluster/cluster-view.ts'
import { parseClusterFile, type ClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { brokerSettingsOf, ROLE_LOGIN_FILE } from '../../../provision/cluster-file/security.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../../../provision/commands/host-layout.ts'
import { lookForReadable, runOnce } from '../../../provision/commands/key-services.ts'
import type { Command } from '../../../provision/commands/shell.ts'
import type { Pending } from '../../../provision/plan/difference.ts'
import { HostError } from '../../../provision/ssh/host-errors.ts'
import type { RunOptions } from '../../../provision/ssh/host.ts'
import { AWS_LOGIN_SERVICE, AWS_LOGIN_TIMER, checkKmsKeys } from '../../../provision/steps/key-services.ts'
import { same, valuesOf } from '../../support/machine-in-memory.ts'
import { NODES, provisioned, ProvisioningTrial } from '../../support/provisioning-trial.ts'

const FILE = { kind: 'file', text: 'secret', owner: 'kafka:kafka', mode: '0600' } as const
const OWN_LOGIN = { 'encryption.aws.login.file': '/etc/aws/login' }

function onAws(aws: object = {}, rest: object = {}): ClusterFile {
  const nodes = NODES.map(({ id }) => ({ id }))
  const file = {
    name: 'demo',
    nodes,
    aws: { region: 'eu-central-1', sshFrom: ['203.0.113.0/24'], ...aws },
    ...rest,
  }
  return parseClusterFile(JSON.stringify(file), '/demo/cluster.yaml')
}

/** Machines that know the commands of this step. `hasRole` says whether the login works. */
function newTrial(hasRole = true): ProvisioningTrial {
  const trial = new ProvisioningTrial()
  trial.wrap = (machine) => {
    const attempt = async (command: Command, options?: RunOptions) => {
      const answer = (stdout: string, exitCode = 0) => ({ stdout, stderr: '', exitCode })
      if (same(command, lookForReadable('', '')))
        return answer(machine.entries.has(valuesOf(command)[0]!) ? 'readable' : '')
      if (!same(command, runOnce(''))) return machine.attempt(command, options)
      if (hasRole) machine.entries.set(ROLE_LOGIN_FILE, FILE)
      return hasRole ? answer('') : answer('the instance has no role', 1)
    }
    const run = async (command: Command, options?: RunOptions) => {
      const output = await attempt(command, options)
      if (output.exitCode !== 0) throw new HostError('failed')
      return output
    }
    return { name: machine.name, attempt, run, hold: () => machine.hold(), close: () => {} }
  }
  return trial
}

async function apply(trial: ProvisioningTrial, file: ClusterFile): Promise<readonly unknown[]> {
  const [hosts, options] = [trial.hosts({ settings: brokerSettingsOf(file) }), trial.options()]
  return (await carryOut(hosts, await lookAtAll(hosts, file, options), options, 'apply')).changes
}

test.each([
  ['no key', onAws(), {}],
  ['an own file', onAws({ kmsKeys: ['alias/a'] }, { broker: { settings: OWN_LOGIN } }), OWN_LOGIN],
  [
    'the key of a topic',
    onAws({}, { topics: { a: { settings: { 'encryption.key': 'aws-kms:alias/a' } } } }),
    { 'encryption.aws.region': 'eu-central-1', 'encryption.aws.login.file': ROLE_LOGIN_FILE },
  ],
])('the settings of brokers on AWS with %s', (_what, file, settings) => {
  expect(brokerSettingsOf(file)).toEqual(settings)
})

test('apply installs the login once, and fetches credentials that are missing', async () => {
  const [trial, file] = [newTrial(), onAws({ kmsKeys: ['alias/a'] })]
  await apply(trial, file)
  expect([...trial.machine(3).enabled]).toEqual(expect.arrayContaining([AWS_LOGIN_SERVICE, AWS_LOGIN_TIMER]))
  expect(await apply(trial, file)).toEqual([])
  trial.machine(2).entries.delete(ROLE_LOGIN_FILE)
  expect(await apply(trial, file)).toMatchObject([{ node: 2, name: ROLE_LOGIN_FILE }])
})

test('plan and apply name a key that the nodes cannot reach', async () => {
  const key = 'arn:aws:kms:eu-west-1:111122223333:alias/a'
  const trial = newTrial()
  const { remarks } = await lookAtAll(
    trial.hosts(),
    onAws({ publicAddresses: false, kmsKeys: [key] }),
    trial.options(),
  )
  expect(remarks).toContainEqual(expect.stringMatching(`do not reach the internet.*${key}`))
})

test('no service starts on a node that gets no credentials', async () => {
  const trial = newTrial(false)
  await expect(apply(trial, onAws({ kmsKeys: ['alias/a'] }))).rejects.toThrow('the instance has no role')
  expect(trial.starts).toBe(0)
})

test.each(['encryption.aws.login.file', 'encryption.vault.token.file'])(
  'no service starts on a new node without the file of %s',
  async (setting) => {
    const text = JSON.stringify({
      name: 'demo',
      nodes: NODES,
      broker: { settings: { [setting]: '/etc/login' } },
    })
    const [trial, file] = [newTrial(), parseClusterFile(text, '/demo/cluster.yaml')]
    for (const id of [1, 2]) trial.machine(id).entries.set('/etc/login', FILE)
    await expect(apply(trial, file)).rejects.toThrow('node 3: /etc/login is missing')
    expect(trial.starts).toBe(0)
    trial.machine(3).entries.set('/etc/login', FILE)
    await apply(trial, file)
    expect(trial.starts).toBe(6)
  },
)

test('a rollback keeps the login that brokers have got since the upgrade', async () => {
  const trial = await provisioned()
  await trial.upgrade({ releaseId: 'r2' })
  await trial.apply({ releaseId: 'r2', settings: OWN_LOGIN })
  await trial.rollBack()
  const { current, entries } = trial.machine(1)
  expect(current).toBe('r1')
  expect(entries.get(CONFIG_FILES[BROKER_UNIT])!.text).toContain('encryption.aws.login.file=/etc/aws/login')
})

describe('keys that topics need', () => {
  const REMOVAL = [{ name: AWS_LOGIN_SERVICE, after: null }] as Pending[]
  const wrapped = { id: '0'.repeat(16), masterVersion: '', ciphertext: '', createdMs: 0, wrappedMs: 0 }

  /** The topic orders has this setting, and a data key that `master` wraps. */
  function viewWith(setting: string, master: string): ClusterView {
    const topic = { name: 'orders', id: 'id', configs: new Map([['encryption.key', setting]]) }
    const entry = {
      key: dataKeyKey('orders', 'id', wrapped.id),
      value: encodeWrappedKey({ ...wrapped, master }),
    }
    return {
      image: { topics: new Map([['orders', topic]]) },
      tree: { entries: [entry] },
    } as unknown as ClusterView
  }

  test.each([
    ['aws-kms:alias/a', 'main'],
    ['', 'aws-kms:alias/a'],
  ])('are reported, and keep the login: the setting %j, and data keys under %s', (setting, master) => {
    const [view, message] = [viewWith(setting, master), 'the topic orders needs the KMS key alias/a']
    expect(checkKmsKeys(onAws({ kmsKeys: ['alias/a'] }), view, [])).toEqual([])
    expect(checkKmsKeys(onAws({ kmsKeys: ['alias/b'] }), view, [])).toEqual([
      expect.stringContaining(message),
    ])
    expect(() => checkKmsKeys(onAws(), view, REMOVAL)).toThrow(message)
  })

  test('the login goes only if the quorum says that no topic needs it', () => {
    expect(checkKmsKeys(onAws(), viewWith('main', 'main'), REMOVAL)).toEqual([])
    expect(() => checkKmsKeys(onAws(), undefined, REMOVAL)).toThrow('the quorum does not answer')
  })
})
