import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'

import { execa } from 'execa'

import { wantedSecurity } from '../../../provision/apply/wanted-security.ts'
import { BROKER_UNIT, CONFIG_FILES, SECURE_MARK } from '../../../provision/commands/host-layout.ts'
import { DROP_IN_SCRIPT } from '../../../provision/steps/drop-in.ts'
import { PROFILE } from '../../../provision/steps/profile.ts'
import { CLUSTER_FILE, provisioned, ProvisioningTrial } from '../../support/provisioning-trial.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const security = await wantedSecurity(new ProvisioningTrial().hosts(), CLUSTER_FILE, true)

/** Runs the script in a folder with these files. Its `logger` prints the messages. */
async function run(files: Record<string, string>, words: string, result = ''): Promise<[number?, string?]> {
  const cwd = newPath('host')
  await mkdir(cwd, { recursive: true })
  for (const [name, text] of Object.entries({ ...files, logger: "#!/bin/sh\nsed -n 's/^MESSAGE=//p'" }))
    await writeFile(path.join(cwd, name), text, { mode: 0o755 })
  const env = { PATH: `${cwd}:${process.env['PATH']}`, SERVICE_RESULT: result }
  const options = { cwd, env, all: true, reject: false } as const
  const { exitCode, all } = await execa('sh', ['-c', DROP_IN_SCRIPT, 'sh', ...words.split(' ')], options)
  return [exitCode!, all]
}

test('a broker starts beside the mark of a secure cluster only with secure settings', async () => {
  const trial = new ProvisioningTrial()
  const plain = trial.hosts()[0]!.plan.serverProperties
  const secure = trial.hosts({ security })[0]!.plan.serverProperties
  expect(await run({ plain }, 'refuse-plain-text plain absent')).toEqual([0, ''])
  expect(await run({ secure, mark: '' }, 'refuse-plain-text secure mark')).toEqual([0, ''])
  expect(await run({ plain, mark: '' }, 'refuse-plain-text plain mark')).toEqual([
    1,
    expect.stringMatching(/^broker cannot start: .*npm run provision -- apply$/),
  ])
})

test('a host that waits for its turn to become secure has no mark, so it survives a reboot', async () => {
  const trial = await provisioned()
  trial.machine(3).breaksWith = 'BROKERS'
  await expect(trial.apply({ security })).rejects.toThrow('broker 3')
  const secured = trial.machines.map(({ entries }) =>
    entries.get(CONFIG_FILES[BROKER_UNIT])!.text.includes('BROKERS'),
  )
  expect(secured).toEqual([false, true, true])
  expect(trial.machines.map(({ entries }) => entries.has(SECURE_MARK))).toEqual(secured)
})

test.each([
  ['exit-code', /^broker cannot start: the port is taken\n.*output is in out\./],
  ['watchdog', /^The broker ended with the result watchdog\n/],
  ['success', /^$/],
])('the journal says why a broker ended with the result %s', async (result, said) => {
  const out =
    'broker failed: long ago\nbroker cannot start: the port is taken\n{"level":"info","msg":"a: b"}\n'
  expect((await run({ out }, 'ended out', result))[1]).toMatch(said)
})

test.each(['sh', 'bash'])('in %s, another user who types a tool is shown the way to it', async (shell) => {
  const input = `shopt -s expand_aliases 2> /dev/null\n${PROFILE}kafka-topics --list\n`
  expect(await execa(shell, [], { input, env: { PATH: '/usr/bin:/bin' }, reject: false })).toMatchObject({
    exitCode: 127,
    stderr: 'kafka-topics runs as the user kafka on this host. First type: sudo -iu kafka',
  })
})
