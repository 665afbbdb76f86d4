import { stepsOf } from '../../../../console/page/views/cure.ts'

const shown = (command: string, groups: string[] = []): string[] =>
  stepsOf({ command, names: { groups } }).map(({ text, isCommand }) => (isCommand ? `$ ${text}` : text))

test.each([
  ['npm run provision -- restart', ['$ npm run provision -- restart']],
  [
    'if lost: npx brokerkit replace-node --node 1 (docs/runbooks/lost-node.md)',
    ['if lost:', '$ npx brokerkit replace-node --node 1', '(docs/runbooks/lost-node.md)'],
  ],
  [
    'npm run provision -- rebalance. Or delete topics',
    ['$ npm run provision -- rebalance', 'Or delete topics'],
  ],
  ['tail -n 50 broker.log', ['$ tail -n 50 broker.log']],
  ['see docs/runbooks/units.md', ['see docs/runbooks/units.md']],
  [
    "ssh a 'sudo x; timedatectl y'; npm run provision",
    ["$ ssh a 'sudo x; timedatectl y'; npm run provision"],
  ],
  [
    'ssh a df -h; free some space, then: sudo systemctl start broker',
    ['$ ssh a df -h', 'free some space, then:', '$ sudo systemctl start broker'],
  ],
  [
    String.raw`bin/kafka-consumer-groups.sh --group 'it'\''s; x'`,
    [String.raw`$ bin/kafka-consumer-groups.sh --group 'it'\''s; x'`],
  ],
])('only the commands of "%s" are offered for copying', (command, steps) => {
  expect(shown(command)).toEqual(steps)
})

test('the id of a group does not become a command', () => {
  const id = 'x: sudo reboot'
  expect(shown(`start the consumers of ${id}`, [id])).toEqual([`start the consumers of ${id}`])
})
