import { asTyped } from '../../../common/runtime/as-typed.ts'

const TEXT = 'npm run provision -- plan shows it, npm run provision makes it; npm run provision -- --port 1'

test.each([
  ['a checkout', '/src/brokerkit/provision/main.ts', TEXT],
  [
    'a project',
    '/home/me/demo/node_modules/.bin/brokerkit',
    'npx brokerkit plan shows it, npx brokerkit makes it; npx brokerkit --port 1',
  ],
  [
    'the whole machine',
    '/usr/local/bin/brokerkit',
    'brokerkit plan shows it, brokerkit makes it; brokerkit --port 1',
  ],
])('in an installation for %s, messages show the commands that work there', (_where, program, text) => {
  expect(asTyped(TEXT, program)).toBe(text)
})

test('messages name a page by its path in the package', () => {
  const page = asTyped('see docs/runbooks/quorum.md, or https://a.example/docs/b.md', '/usr/bin/brokerkit')
  expect(page).toMatch(/^see \/.+\/docs\/runbooks\/quorum\.md, or https:\/\/a\.example\/docs\/b\.md$/)
})

test('an installed tool has no folder before its name', () => {
  const text = 'bin/kafka-topics.sh, not /home/kafka/kafka/bin/kafka-topics.sh'
  expect(asTyped(text, '/usr/bin/brokerkit')).toBe(
    'kafka-topics.sh, not /home/kafka/kafka/bin/kafka-topics.sh',
  )
  expect(asTyped('bin/kafka-topics.sh', '/shop/node_modules/.bin/brokerkit')).toBe('npx kafka-topics.sh')
})

test('a process in the background names the command that has started it', () => {
  process.env['BROKERKIT_STARTED_BY'] = '/shop/node_modules/.bin/brokerkit'
  try {
    expect(asTyped('npm run provision -- start, or npm run ui -- --help')).toBe(
      'npx brokerkit start, or npx brokerkit console --help',
    )
  } finally {
    delete process.env['BROKERKIT_STARTED_BY']
  }
})
