import { parseOptions } from '../../cli/options.ts'
import { wordsOf } from './harness/in-process.ts'

const options = {
  topic: { help: '', value: 'NAME', aliases: ['t'] },
  throughput: { help: '', value: 'N' },
  include: { help: '', value: 'REGEX', formerNames: ['whitelist'] },
  state: { help: '', value: 'STATE', optionalValue: true },
  props: { help: '', value: 'KEY=VALUE', manyValues: true },
  'print-metrics': { help: '' },
  'print-more': { help: '', own: true },
} as const

function read(line: string, shortenedNames?: true): string {
  const { inOrder, words } = parseOptions(
    { options, ...(shortenedNames && { shortenedNames }) },
    wordsOf(line),
  )
  return [...inOrder.map(([name, value]) => `${name}:${value}`), ...words].join(' ')
}

test.each([
  ['--topic a -topic b --topic=c=d -t e', 'topic:a topic:b topic:c=d topic:e'],
  ['--throughput -1 --topic --odd', 'throughput:-1 topic:--odd'],
  ['--whitelist a', 'include:a'],
  ['--state --state stable', 'state: state:stable'],
  ['--props a=1 b=2 --print-metrics', 'props:a=1 props:b=2 print-metrics:'],
  ['list --print-metrics -- --topic', 'print-metrics: list --topic'],
])('%s', (line, expected) => expect(read(line)).toBe(expected))

test('a shortened name works only where Kafka takes it, and our own options do not make it ambiguous', () => {
  expect(read('--print-m', true)).toBe('print-metrics:')
  expect(() => read('--print-m')).toThrow('print-m is not a recognized option')
  expect(() => read('--i x --t', true)).toThrow('Option topic requires an argument')
  expect(() => read('--pr', true)).toThrow('pr is not a recognized option')
})

test('a repeated option and a wrong number are refused', () => {
  const given = parseOptions({ options }, wordsOf('--topic a --topic b --throughput 1e3'))
  expect(() => given.text('topic')).toThrow('Found multiple arguments for option topic')
  expect(() => given.integer('throughput')).toThrow("Cannot parse argument '1e3' of option throughput")
})
