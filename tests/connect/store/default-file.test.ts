import { execSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'

import { defaultOffsetsFile } from '../../../connect/store/default-file.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

test.each([
  ['mv', 'offsets'],
  ['touch', ''],
])("an earlier worker's offsets stop the start, until the advised %s", async (command, kept) => {
  process.env['XDG_STATE_HOME'] = newPath('state')
  const earlier = newPath('connect.offsets')
  writeFileSync(earlier, 'offsets')
  const message = await defaultOffsetsFile('one', earlier).catch((error: Error) => error.message)
  execSync(new RegExp(`: (${command} .*)`).exec(message)![1]!)
  expect(readFileSync(await defaultOffsetsFile('one', earlier), 'utf8')).toBe(kept)
})
