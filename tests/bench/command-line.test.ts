import path from 'node:path'
import { execa } from 'execa'
import { PARTS } from '../../bench/cases.ts'
import { readCommandLine } from '../../bench/command-line.ts'
import { CLUSTER_PARTS } from '../../bench/parts.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const ALL_PARTS = [...PARTS, ...CLUSTER_PARTS.map(({ name }) => name)]

function bench(...args: string[]): Promise<{ stdout: string; stderr: string; exitCode?: number }> {
  return execa(process.execPath, ['bench/main.ts', ...args], { cwd: ROOT, reject: false })
}

test('--help describes every part and names every option', async () => {
  const { stdout, stderr, exitCode } = await bench('--help')
  expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 0 })
  for (const part of ALL_PARTS) expect(stdout).toMatch(new RegExp(`^  ${part} +\\w`, 'm'))
  for (const option of ['--quick', '--rounds', '--trials', '--starts', '--only', '--json'])
    expect(stdout).toContain(option)
})

test.each([
  ['an unknown option', ['--fast'], "error: unknown option '--fast'; there are --quick, --rounds,"],
  ['an option nearly right', ['--quik'], "error: unknown option '--quik'; there are --quick, --rounds,"],
  ['an unknown part', ['produce', 'speed'], `error: unknown part 'speed'; there are ${ALL_PARTS.join(', ')}`],
  ['no number', ['--rounds', '0'], 'must be a whole number, 1 or more'],
  [
    'starts of a part without them',
    ['scale', '--starts', '2'],
    `--starts does not work with 'scale'; it works with ${PARTS.join(', ')}, replication, failover`,
  ],
  ['nothing to profile', ['profile', 'latency'], "cannot profile 'latency'; there are produce, consume"],
])('answers %s in one line with what is allowed', (_what, args, message) => {
  let said = ''
  try {
    readCommandLine(args)
  } catch (error) {
    said = (error as Error).message
  }
  expect(said).toContain(message)
  expect(said).not.toContain('\n')
})

test('exits with 2 after an invalid command line', async () => {
  const { stdout, stderr, exitCode } = await bench('--fast')
  expect({ stdout, exitCode }).toEqual({ stdout: '', exitCode: 2 })
  expect(stderr.trim()).toMatch(/^error: unknown option '--fast'; .*$/)
})

test('uses the defaults of options that are not given', () => {
  expect(readCommandLine([])).toEqual({
    kind: 'compare',
    parts: PARTS,
    clusterParts: [],
    options: { quick: false, json: false, rounds: 3, trials: undefined, starts: 1, only: '' },
  })
})

test('selects parts by name, and reads options', () => {
  const read = readCommandLine(['failover', 'produce', '--quick', '--trials', '2', '--only', 'kill'])
  expect(read).toMatchObject({
    kind: 'compare',
    parts: ['produce'],
    clusterParts: [{ name: 'failover' }],
    options: { quick: true, trials: 2, only: 'kill' },
  })
})
