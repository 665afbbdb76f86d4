import { execFileSync } from 'node:child_process'

import { Command } from 'commander'

import { parseOptions } from '../../cli/options.ts'
import { loadTool } from '../../cli/run.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import { PROBLEM_KINDS } from '../../diagnosis/known-problems.ts'
import type { Place } from '../../diagnosis/places.ts'
import { fix, fixIn, reworded } from '../../diagnosis/steps.ts'
import { unknownWords } from '../../provision/lost-words.ts'
import { VERBS } from '../../provision/verbs/registry.ts'
import { commandsIn } from '../support/type-advice.ts'

const node = { id: 2, address: '192.0.2.2' }

test('a fix is one line, and steps', () => {
  expect(fix`[[ssh ${'a'} df -h]]; free some space, then: [[start ${2}]] (see the runbook)`).toEqual({
    command: 'ssh a df -h; free some space, then: start 2 (see the runbook)',
    steps: [
      { run: 'ssh a df -h' },
      { say: 'free some space, then:' },
      { run: 'start 2' },
      { say: '(see the runbook)' },
    ],
  })
})

test('the id of a group does not become a command', () => {
  const id = 'x: [[sudo reboot]]'
  expect(fix`start ${id}`.steps).toEqual([{ say: `start ${id}` }])
  expect(fixIn({ command: id }).steps).toEqual([{ say: id }])
})

test('new words reach the line and the steps', () => {
  expect(reworded(fix`a: [[b]]`, (text) => text.toUpperCase())).toEqual(fix`A: [[B]]`)
})

const PLACES: readonly Place[] = [
  { kind: 'hosts', nodes: [node] },
  { kind: 'local', folder: '/my cluster' },
  { kind: 'other', bootstrap: 'kafka:9092' },
]

const findingsAt = (place: Place): Finding[] =>
  findingsOf(
    PROBLEM_KINDS.map((kind) => ({ kind, node, text: kind })),
    place,
  )

test.each(PLACES)(
  'place $kind: each finding has steps, and no command to copy destroys anything',
  (place) => {
    const findings = findingsAt(place)
    expect(findings.filter(({ steps }) => !steps?.length)).toEqual([])
    const commands = findings.flatMap(commandsIn)
    expect(commands.length).toBeGreaterThan(findings.length / 2)
    expect(
      commands.filter((text) => /destroy|delete|--execute|--yes|\brm\b|reset-password|abort/.test(text)),
    ).toEqual([])
  },
)

/** Without a PATH, the shell starts no program. It prints the words that these commands would get. */
function callsIn(lines: readonly string[]): string[][] {
  const stubs = ['npm', 'ssh', 'tool'].map(
    (name) => String.raw`${name}() { printf '%s\t' ${name} "$@" >&3; echo >&3; }`,
  )
  const script = [
    'exec 3>&1',
    ...stubs,
    ...lines.map((line) => line.replace(/^kafka-/, 'tool kafka-')),
    'true',
  ]
  const printed = execFileSync('/bin/sh', ['-c', script.join('\n')], {
    env: { PATH: '/dev/null' },
    stdio: 'pipe',
  })
  return String(printed)
    .match(/.+/g)!
    .map((line) => line.split('\t').slice(0, -1))
}

const PLACEHOLDERS: Readonly<Record<string, string>> = { N: '2', NODE: '2', NEW_ADDRESS: '192.0.2.9' }

function parseVerb(words: readonly string[]): void {
  const program = new Command().option('--folder <path>').allowExcessArguments().exitOverride()
  const check = (command: Command): Promise<void> => {
    expect(unknownWords(command)).toBeUndefined()
    return Promise.resolve()
  }
  program.action(() => check(program))
  for (const { register } of VERBS) register(program, check)
  program.parse(
    words.map((word) => PLACEHOLDERS[word] ?? word),
    { from: 'user' },
  )
}

test.each(PLACES)('place $kind: the real parsers accept each command', async (place) => {
  const calls = callsIn([...new Set(findingsAt(place).flatMap(commandsIn))])
  expect(calls.length).toBeGreaterThan(50)
  for (const [program, first, ...words] of calls) {
    if (program === 'tool') parseOptions(await loadTool(first!), words)
    else if (program === 'ssh') execFileSync('/bin/sh', ['-nc', words.slice(1).join(' ')])
    else if (words[0] === 'provision') parseVerb(words.slice(2))
    else expect([first, ...words]).toEqual(['run', 'deploy'])
  }
})
