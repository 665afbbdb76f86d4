import { existsSync, lchownSync, mkdirSync, symlinkSync } from 'node:fs'
import { claimDefaultDirectory } from '../../../../broker/storage/directories/log-directories.ts'
import { root } from '../../../setup/root.ts'
import { describeWith } from '../../../support/requires.ts'
import { tempFolder } from '../../../support/temp-folder.ts'

const OTHER_USER = 4242
const newPath = tempFolder()

test('the default log directory is made, and used again at the next start', () => {
  const directory = newPath('logs')
  claimDefaultDirectory(directory)
  claimDefaultDirectory(directory)
  expect(existsSync(directory)).toBe(true)
})

await describeWith(root, 'a default log directory that another user has made first', () => {
  test.each(['folder', 'link'])('is refused if it is a %s', (kind) => {
    const [directory, target] = [newPath('logs'), newPath('target')]
    mkdirSync(target)
    if (kind === 'link') symlinkSync(target, directory)
    else mkdirSync(directory)
    lchownSync(directory, OTHER_USER, OTHER_USER)
    expect(() => claimDefaultDirectory(directory)).toThrow(
      `${directory} belongs to another user (uid 4242). Set log.dirs`,
    )
  })
})
