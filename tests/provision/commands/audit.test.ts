import { execFileSync } from 'node:child_process'
import { readFileSync, statSync } from 'node:fs'

import { appendAudit } from '../../../provision/commands/audit.ts'
import { root } from '../../setup/root.ts'
import { describeWith } from '../../support/requires.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

await describeWith(root, 'as root', () => {
  test('audit lines are appended to a file that other users cannot read', () => {
    const folder = newPath('brokerkit')
    const { argv } = appendAudit(folder)
    for (const line of ['{"a":1}\n', '{"b":"it\'s"}\n'])
      execFileSync(argv[0]!, argv.slice(1), { input: line })
    expect(readFileSync(`${folder}/audit.log`, 'utf8')).toBe('{"a":1}\n{"b":"it\'s"}\n')
    expect(statSync(`${folder}/audit.log`).mode & 0o777).toBe(0o640)
    expect(statSync(folder).mode & 0o777).toBe(0o750)
  })
})
