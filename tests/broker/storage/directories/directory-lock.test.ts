/** The lock of a log directory leaves no data behind, and its errors name the obstacle. */
import { chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { DirectoryLockedError, lockDirectory } from '../../../../broker/storage/directories/directory-lock.ts'
import { tempFolder } from '../../../support/temp-folder.ts'

const newPath = tempFolder()

function newDirectory(): string {
  const directory = newPath('logs')
  mkdirSync(directory)
  return directory
}

test('locking a directory creates an empty .lock and no other file', () => {
  const directory = newDirectory()
  const lock = lockDirectory(directory)
  expect(readdirSync(directory)).toEqual(['.lock'])
  expect(() => lockDirectory(directory)).toThrow(DirectoryLockedError)
  lock.release()
  lockDirectory(directory).release()
  expect(readdirSync(directory)).toEqual(['.lock'])
  expect(statSync(path.join(directory, '.lock')).size).toBe(0)
})

test('reports a .lock that is not empty, instead of calling the directory locked', () => {
  const directory = newDirectory()
  writeFileSync(path.join(directory, '.lock'), 'x'.repeat(1000))
  expect(() => lockDirectory(directory)).toThrow(/\.lock cannot be locked: .*should be empty, remove it/)
})

test('names the .lock that it cannot create in the directory of another user', () => {
  const directory = newDirectory()
  const user = process.geteuid!()
  // Root may write everywhere.
  if (user === 0) process.seteuid!('nobody')
  else chmodSync(directory, 0o500)
  try {
    expect(() => lockDirectory(directory)).toThrow(
      `${directory}/.lock cannot be created: unable to open database file`,
    )
  } finally {
    if (user === 0) process.seteuid!(user)
  }
})
