import { readFileSync } from 'node:fs'
import path from 'node:path'

import { withRelease, withSettings } from '../../../provision/cluster-file/edit.ts'

const edit = (text: string, ...words: string[]): string =>
  withSettings(
    text,
    words.map((word) => {
      const [key, value] = word.split('=') as [string, string]
      return { key, value: value === '' ? undefined : value }
    }),
    'cluster.yaml',
  )

const TEXT = `# the cluster
name: demo   # its name
broker:
  memoryMiB: 2048
  settings:
    # for the auditors
    log.retention.hours: 72   # three days
    compression.type: "zstd"

    num.partitions: 3
  # the end
nodes: [ { id: 1 } ]
`

test('an edit replaces the value of a setting and nothing else', () => {
  expect(edit(TEXT, 'log.retention.hours=24')).toBe(TEXT.replace(': 72', ': 24'))
  expect(edit(TEXT, 'compression.type=lz4')).toBe(TEXT.replace('"zstd"', 'lz4'))
})

test('a new setting is added after the last one', () => {
  expect(edit(TEXT, 'log.retention.bytes=-1', 'log.preallocate=true')).toBe(
    TEXT.replace(
      'num.partitions: 3\n',
      'num.partitions: 3\n    log.retention.bytes: -1\n    log.preallocate: true\n',
    ),
  )
})

test('a setting that returns to its default loses its line', () => {
  expect(edit(TEXT, 'log.retention.hours=')).toBe(TEXT.replace(/    log.retention.hours.*\n/, ''))
  expect(edit(TEXT, 'no.such=')).toBe(TEXT)
})

test('removing the last setting leaves an empty mapping, which can take a new setting', () => {
  const none = edit('name: demo\nbroker:\n  settings:\n    a.b: 1 # one\nnodes: []\n', 'a.b=')
  expect(none).toBe('name: demo\nbroker:\n  settings: {}\nnodes: []\n')
  expect(edit(none, 'c.d=x')).toBe('name: demo\nbroker:\n  settings: { c.d: x }\nnodes: []\n')
})

test('a missing broker or settings section is created', () => {
  expect(edit('name: demo\n', 'a.b=1')).toBe('name: demo\n\nbroker:\n  settings:\n    a.b: 1\n')
  expect(edit('name: demo\nbroker:\n    # memory\n    memoryMiB: 1\n', 'a.b=1')).toBe(
    'name: demo\nbroker:\n    # memory\n    settings:\n      a.b: 1\n    memoryMiB: 1\n',
  )
})

test('settings in braces stay in braces', () => {
  const text = 'name: demo\nbroker: { settings: { a.b: 1, c.d: x }, memoryMiB: 1 }\n'
  expect(edit(text, 'a.b=2', 'e.f=3')).toBe(
    'name: demo\nbroker: { settings: { a.b: 2, c.d: x, e.f: 3 }, memoryMiB: 1 }\n',
  )
  expect(edit(text, 'a.b=')).toBe('name: demo\nbroker: { settings: { c.d: x }, memoryMiB: 1 }\n')
  expect(edit(text, 'c.d=')).toBe('name: demo\nbroker: { settings: { a.b: 1 }, memoryMiB: 1 }\n')
  expect(edit('{"name":"demo","broker":{"settings":{}}}', 'a.b=1')).toBe(
    '{"name":"demo","broker":{"settings":{ a.b: 1 }}}',
  )
})

test.each(['yes', 'null', '0x1f', '1e3', '007', 'a: b', '#x', '@x', 'SASL_SSL://h:1', '9223372036854775807'])(
  'the value %s is read back unchanged',
  (value) => {
    const text = edit('name: demo\n', `a.b=${value}`)
    expect(edit(text, `a.b=${value}`)).toBe(text)
  },
)

test.each(['aws.yaml', 'vms.yaml'])(
  'examples/%s takes a new setting without a change to any other line',
  (name) => {
    const text = readFileSync(path.resolve(import.meta.dirname, '../../../examples', name), 'utf8')
    const lines = new Set(edit(text, 'log.retention.bytes=1').split('\n'))
    const isOther = (line: string): boolean => !lines.has(line) && !line.includes('settings: {}')
    expect(text.split('\n').filter(isOther)).toEqual([])
  },
)

test('an empty broker or settings key takes a new setting', () => {
  expect(edit('broker:\n  settings: # none\n', 'a.b=1')).toBe('broker:\n  settings: { a.b: 1 } # none\n')
  expect(edit('broker: ~\n', 'a.b=1')).toBe('broker: { settings: { a.b: 1 } }\n')
})

describe('an edit for one environment', () => {
  const inStaging = (text: string, key: string, value?: string): string =>
    withSettings(text, [{ key, value }], 'cluster.yaml', 'staging')
  const shared = 'broker:\n  settings: { a.b: 1 }\nenvironments:\n'

  test.each([
    ['  staging:\n', '  staging: { broker: { settings: { a.b: 2 } } }\n'],
    ['  staging: {} # cheap\n', '  staging: { broker: { settings: { a.b: 2 } } } # cheap\n'],
    [
      '  staging: { broker: { memoryMiB: 1 } }\n',
      '  staging: { broker: { settings: { a.b: 2 }, memoryMiB: 1 } }\n',
    ],
    [
      '  staging:\n    # cheap\n    accept: [disk]\n  production: {}\n',
      '  staging:\n    # cheap\n    broker:\n      settings:\n        a.b: 2\n    accept: [disk]\n  production: {}\n',
    ],
    [
      '  staging:\n    broker:\n      settings:\n        a.b: 3 # less\n',
      '  staging:\n    broker:\n      settings:\n        a.b: 2 # less\n',
    ],
  ])('turns %j into %j, and keeps the shared settings', (before, after) => {
    expect(inStaging(shared + before, 'a.b', '2')).toBe(shared + after)
    expect(inStaging(shared + after, 'a.b', '2')).toBe(shared + after)
  })

  test("removes the environment's own value, so that the shared value applies again", () => {
    const text = `${shared}  staging:\n    broker:\n      settings:\n        a.b: 3\n        c.d: 1\n`
    expect(inStaging(text, 'a.b')).toBe(text.replace('        a.b: 3\n', ''))
  })
})

test('a layout that a program cannot edit safely is refused', () => {
  expect(() => edit('name: demo\nours: &b { settings: {} }\nbroker: *b\n', 'a.b=1')).toThrow(
    'cluster.yaml: a.b cannot be changed automatically in this layout',
  )
})

test('a release id replaces the old one, in quotes if YAML would read a number', () => {
  const name = (text: string, id: string, environment?: string): string =>
    withRelease(text, id, 'cluster.yaml', environment)
  const id = '3f2a9c1d5e6b7a80'
  expect(name('name: demo\nrelease: aaaa # ours\nnodes: []\n', id)).toBe(
    `name: demo\nrelease: ${id} # ours\nnodes: []\n`,
  )
  expect(name('release:\nname: demo\n', '1234567890123456')).toBe('release: "1234567890123456"\nname: demo\n')
  expect(name('release:\nname: demo\n', '12345678901234e5')).toContain('"12345678901234e5"')
  expect(name('name: demo\nrelease: aaaa\nenvironments:\n  test:\n    name: t\n', id, 'test')).toBe(
    `name: demo\nrelease: aaaa\nenvironments:\n  test:\n    name: t\n    release: ${id}\n`,
  )
})
