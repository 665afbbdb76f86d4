/** The scripts for the keys of topics, in a real shell. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import type { Command } from '../../../provision/commands/shell.ts'
import * as keys from '../../../provision/commands/topic-keys.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const run = ({ argv: [program, ...words] }: Command): string =>
  execFileSync(program!, words, { encoding: 'utf8' })

function put(file: string, text: string): void {
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, text)
}

test('master keys that are left twice keep the versions of both times', () => {
  const [from, to] = [newPath('in use'), newPath('left')]
  const left = () => [...keys.parseMasterKeys(run(keys.readMasterKeys(to)))].map(String)
  expect(left()).toEqual([])
  put(`${from}/main.key`, 'first')
  put(`${from}/main.key.new`, 'half')
  for (const _time of [1, 2]) run(keys.leaveMasterKeys(from, to))
  expect([left(), statSync(to).mode & 0o777]).toEqual([['main,first'], 0o700])
  put(`${from}/main.key`, 'second')
  run(keys.leaveMasterKeys(from, to))
  expect(left()).toEqual(['main,second\nfirst'])
})

test('each data key is read once, also from extra brokers, but not from logs that were set aside', () => {
  const logs = newPath('the logs')
  expect(run(keys.readDataKeys([logs]))).toBe('')
  put(`${logs}/orders-0/data-keys`, 'one\n')
  put(`${logs}/orders-1/data-keys`, 'one\n')
  put(`${logs}/broker.1001/my-cards-0/data-keys`, 'two\n')
  put(`${logs}/orders-2.${'0'.repeat(32)}-stray/data-keys`, 'three\n')
  expect(keys.parseDataKeys(run(keys.readDataKeys([logs])))).toEqual([
    { folder: `${logs}/orders-0`, text: 'one' },
    { folder: `${logs}/broker.1001/my-cards-0`, text: 'two' },
  ])
})
