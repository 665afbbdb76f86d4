import { spawnSync } from 'node:child_process'

import { asRoot, command, script, type Command } from '../../../provision/commands/shell.ts'
import { GatheringHost } from '../../../provision/ssh/gathering-host.ts'
import { CommandFailed, HostError } from '../../../provision/ssh/host-errors.ts'
import type { Held, Host, Output, RunOptions } from '../../../provision/ssh/host.ts'

/** Runs commands on this machine without sudo, and counts the trips. */
class Here implements Host {
  readonly name = 'here'
  trips = 0
  reachable = true

  async run(wanted: Command, options?: RunOptions): Promise<Output> {
    const output = await this.attempt(wanted, options)
    if (output.exitCode !== 0) throw new CommandFailed(this.name, wanted, output)
    return output
  }

  attempt({ argv }: Command, { stdin = '' }: RunOptions = {}): Promise<Output> {
    if (!this.reachable) return Promise.reject(new HostError('here: the connection was lost'))
    this.trips += 1
    const input = typeof stdin === 'string' ? stdin : ''
    const { stdout, stderr, status } = spawnSync(argv[0]!, argv.slice(1), { input, encoding: 'utf8' })
    return Promise.resolve({ stdout, stderr, exitCode: status })
  }

  hold(): Promise<Held> {
    throw new Error('nothing is held here')
  }

  close(): void {}
}

const echo = (word: string): Command => asRoot(command('echo', word))
const failing = asRoot(script('echo gone >&2; exit 4'))

test('commands that are sent at the same moment share one trip to the host', async () => {
  const here = new Here()
  const host = new GatheringHost(here)
  const later = async (): Promise<Output> => {
    await Promise.resolve()
    return host.run(echo('three'))
  }
  const outputs = await Promise.all([host.run(echo('one')), host.attempt(failing), later()])
  expect(outputs.map(({ stdout, exitCode }) => [stdout, exitCode])).toEqual([
    ['one\n', 0],
    ['', 4],
    ['three\n', 0],
  ])
  expect(here.trips).toBe(1)
  await host.run(echo('again'))
  expect(here.trips).toBe(2)
})

test('a failed command rejects only its own caller', async () => {
  const host = new GatheringHost(new Here())
  const [first, second] = await Promise.allSettled([host.run(failing), host.run(echo('fine'))])
  expect(second).toMatchObject({ status: 'fulfilled', value: { stdout: 'fine\n' } })
  expect(first).toMatchObject({ status: 'rejected' })
  await expect(host.run(failing)).rejects.toThrow(/here: "echo gone.*" failed with exit code 4:\n {2}gone/)
})

test('a lost connection rejects all commands of the trip', async () => {
  const here = new Here()
  here.reachable = false
  const host = new GatheringHost(here)
  const results = await Promise.allSettled([host.run(echo('a')), host.attempt(echo('b'))])
  for (const result of results)
    expect(result).toMatchObject({ status: 'rejected', reason: { message: 'here: the connection was lost' } })
})

test('a trip that takes too long names the command that was running', async () => {
  const here = new Here()
  here.run = ({ argv }, options) => {
    const { stdout } = spawnSync(argv[0]!, { input: options!.stdin as string, encoding: 'utf8' })
    options!.onOutput?.(stdout.slice(0, stdout.indexOf('hangs')))
    return Promise.reject(new HostError('here: "sh" took too long and was aborted'))
  }
  const host = new GatheringHost(here)
  await expect(Promise.all(['first', 'hangs', 'last'].map((word) => host.run(echo(word))))).rejects.toThrow(
    'here: "echo hangs" took too long and was aborted',
  )
})

test('commands with stdin, their own timeout or a user other than root travel alone', async () => {
  const here = new Here()
  const host = new GatheringHost(here)
  const outputs = await Promise.all([
    host.run(asRoot(command('cat')), { stdin: 'input' }),
    host.run(command('echo', 'mine')),
    host.run(echo('quick'), { timeoutMs: 1_000 }),
  ])
  expect(outputs.map(({ stdout }) => stdout)).toEqual(['input', 'mine\n', 'quick\n'])
  expect(here.trips).toBe(3)
})
