/** The rights of root, for tests that give files to another user. */
import type { Availability, Prerequisite } from './prerequisite.ts'

async function find(): Promise<Availability<void>> {
  return process.getuid?.() === 0
    ? { available: true, value: undefined }
    : { available: false, missing: 'root, to give a folder to another user' }
}

export const root: Prerequisite<void> = { name: 'root', find, ensure: find }
