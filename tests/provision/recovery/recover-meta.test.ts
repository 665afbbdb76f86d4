import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync } from 'node:fs'

import { foldersIn, setAsideDirectories } from '../../../provision/commands/meta-properties.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { refuseUnmounted } from '../../../provision/recovery/recover-meta.ts'
import { ScriptedHost } from '../../support/scripted-host.ts'

const newPath = tempFolder()

test('setting aside moves everything but the folders of other brokers, and of earlier runs', () => {
  const logs = newPath('my logs')
  const moved = ['..a-0', '.lock', 'broker.1-0', 'broker.1003', 'meta.properties', 'set-aside.x-0']
  const kept = ['broker.1002', 'set-aside.1Z']
  for (const name of [...moved, ...kept]) mkdirSync(`${logs}/${name}`, { recursive: true })
  const [program, ...words] = setAsideDirectories([logs, `${logs}/broker.1003`], '2Z').argv
  const folders = foldersIn(execFileSync(program!, words, { encoding: 'utf8' }))
  expect(folders.map((folder) => readdirSync(folder).toSorted())).toEqual([moved])
  expect(readdirSync(logs).toSorted()).toEqual([...kept, 'set-aside.2Z'])
})

test('recover-meta names a disk that is not mounted', async () => {
  const node = { id: 1, name: 'b-1', address: '', sshHost: '', sshPort: 22, sshUser: 'u', hostKeys: [] }
  const check = (answer: string, disk: object = { dataDevice: '/dev/vdb' }) =>
    refuseUnmounted({ inventory: { ...node, ...disk }, host: new ScriptedHost([[/findmnt/, answer]]) })
  await expect(check('options \n')).rejects.toThrow('/dev/vdb is not mounted at /home/kafka/logs')
  await expect(check('options rw\nreadable yes\n')).resolves.toBeUndefined()
  await expect(check('options \n', {})).resolves.toBeUndefined()
})
