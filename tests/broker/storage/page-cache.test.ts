import { nodeFiles } from '../../../broker/storage/files.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const MiB = 2 ** 20
const newPath = tempFolder()

test('Linux tells which bytes are in its page cache', () => {
  const file = nodeFiles.open(newPath('log'), { create: true })
  // The hole between the two was never in memory.
  file.write([Buffer.alloc(MiB, 1)], 0)
  file.write([Buffer.alloc(100, 1)], 32 * MiB)
  const tells = process.platform === 'linux'
  expect(file.isInMemory!(777, MiB - 777)).toBe(tells)
  expect(file.isInMemory!(32 * MiB + 1, 99)).toBe(tells)
  expect(file.isInMemory!(16 * MiB, 1)).toBe(false)
  expect(file.isInMemory!(0, 32 * MiB + 100)).toBe(false)
  file.close()
})

test('a load brings no more into memory than was asked for', async () => {
  const file = nodeFiles.open(newPath('log'), { create: true })
  file.truncate(32 * MiB)
  await file.readAhead(0, 2 * MiB)
  expect(file.isInMemory!(2 * MiB, 1)).toBe(false)
  file.close()
})
