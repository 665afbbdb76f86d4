/** Several commands that are sent as one script, run here by a real shell. */
import { spawnSync } from 'node:child_process'

import { gatheredText, parseGathered, type GatheredOutput } from '../../../provision/commands/gathered.ts'
import { asRoot, command, script, type Command } from '../../../provision/commands/shell.ts'

function together(...commands: Command[]): GatheredOutput[] {
  const { stdout, stderr, status } = spawnSync('sh', {
    input: gatheredText(commands, 'mark'),
    encoding: 'utf8',
  })
  expect(status).toBe(0)
  return parseGathered({ stdout, stderr }, commands.length, 'mark')
}

test('each command has its own output, byte for byte, and its own exit code', () => {
  expect(
    together(
      asRoot(script('printf "no newline"; echo complaint >&2; exit 3')),
      command('printf', String.raw`\n\nlines\n\n`),
      command('true'),
      command('echo', "it's $(quoted)"),
    ),
  ).toEqual([
    { stdout: 'no newline', stderr: 'complaint\n', exitCode: 3 },
    { stdout: '\n\nlines\n\n', stderr: '', exitCode: 0 },
    { stdout: '', stderr: '', exitCode: 0 },
    { stdout: "it's $(quoted)\n", stderr: '', exitCode: 0 },
  ])
})

test('a command that reads stdin does not consume the commands after it', () => {
  expect(together(command('cat'), command('echo', 'here')).map(({ stdout }) => stdout)).toEqual([
    '',
    'here\n',
  ])
})

test('a command that does not exist does not affect the others', () => {
  expect(together(command('no-such-program'), command('echo', 'here'))).toMatchObject([
    { exitCode: 127 },
    { stdout: 'here\n', exitCode: 0 },
  ])
})

test('output that was cut short is refused', () => {
  expect(() => parseGathered({ stdout: 'a\nmark 0\nb', stderr: '\nmark\n' }, 2, 'mark')).toThrow(
    '2 commands were run together, and 1 of them returned a result',
  )
})
