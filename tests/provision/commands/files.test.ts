/** The scripts of commands/, run by a real shell in a temporary folder, as this user instead of root. */
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import path from 'node:path'

import { makeReplacedFolder, printCompressed } from '../../../provision/commands/backups.ts'
import * as files from '../../../provision/commands/files.ts'
import { repairMetaProperties } from '../../../provision/commands/meta-properties.ts'
import type { Command } from '../../../provision/commands/shell.ts'

let folder: string
const own = `${userInfo().username}:${execFileSync('id', ['-gn'], { encoding: 'utf8' }).trim()}`

beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'brokerkit-commands-'))
})

afterEach(() => {
  rmSync(folder, { recursive: true, force: true })
})

function run({ argv }: Command, input = ''): string {
  const [program, ...words] = argv[0] === 'runuser' ? argv.slice(argv.indexOf('--') + 1) : argv
  return execFileSync(program!, words, { encoding: 'utf8', input, stdio: 'pipe' })
}

function at(name: string): string {
  return path.join(folder, name)
}

test('a look distinguishes files, folders, links and missing paths', () => {
  writeFileSync(at('file'), 'abc')
  chmodSync(at('file'), 0o640)
  mkdirSync(at('folder'), 0o755)
  symlinkSync('file', at('link'))
  const look = (name: string): ReturnType<typeof files.parseLook> =>
    files.parseLook(run(files.lookAt(at(name))))
  expect(look('file')).toEqual({
    kind: 'file',
    owner: own,
    mode: '0640',
    sha256: 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad',
  })
  expect(look('folder')).toEqual({ kind: 'folder', owner: own, mode: '0755' })
  expect(look('link')).toMatchObject({ kind: 'link' })
  expect(look('nothing')).toBeUndefined()
})

test('an unexpected answer is an error, not a missing file', () => {
  expect(() => files.parseLook('')).toThrow('unexpected output of a file check')
})

test('a file is replaced with its owner and mode, and no temporary file is left', () => {
  writeFileSync(at('settings'), 'old and longer')
  run(files.putFile(at('settings'), { owner: own, mode: '0640' }), 'new\n')
  expect(readFileSync(at('settings'), 'utf8')).toBe('new\n')
  expect(statSync(at('settings')).mode & 0o7777).toBe(0o640)
  expect(readdirSync(folder)).toEqual(['settings'])
})

test('commands refuse to follow a link in the place of a file or folder', () => {
  mkdirSync(at('target'), 0o755)
  writeFileSync(at('target/secret'), 'x')
  symlinkSync('target', at('folder'))
  symlinkSync('target/secret', at('file'))
  const access = { owner: own, mode: '0700' }
  for (const command of [
    files.putFolder(at('folder'), access),
    files.setAccess(at('folder'), access),
    files.putAppendedFile(at('file'), access),
    files.readFile(at('file')),
    printCompressed(at('file')),
  ]) {
    expect(() => run(command)).toThrow('is a link, which is not followed')
  }
  expect(statSync(at('target')).mode & 0o7777).toBe(0o755)
})

test('reading a file does not wait for a pipe in its place', () => {
  execFileSync('mkfifo', [at('meta.properties')])
  const { argv } = files.readFile(at('meta.properties'))
  expect(run({ argv: ['timeout', '20', ...argv], asRoot: true })).toBe('')
})

test('commands in the folder of backups run as kafka, who could plant a link after the check', () => {
  for (const { argv } of [makeReplacedFolder(), printCompressed(at('backup'))])
    expect(argv.slice(0, 3)).toEqual(['runuser', '--user', 'kafka'])
})

test("preparing a service's output file keeps what the service has written", () => {
  writeFileSync(at('kafka.log'), 'said before')
  run(files.putAppendedFile(at('kafka.log'), { owner: own, mode: '0640' }))
  expect(readFileSync(at('kafka.log'), 'utf8')).toBe('said before')
})

test('recover-meta comments out the cluster id and changes nothing else in meta.properties', () => {
  const text = '#\n#Sat, 21 Nov 2026\nversion=1\ncluster.id=abc\nnode.id=2\ndirectory.id=xyz\n'
  writeFileSync(at('meta.properties'), text)
  chmodSync(at('meta.properties'), 0o640)
  const backup = run(repairMetaProperties('kafka', folder, '2026-11-21')).trim()
  expect(backup).toBe(at('meta.properties.2026-11-21.bak'))
  expect(readFileSync(backup, 'utf8')).toBe(text)
  expect(readFileSync(at('meta.properties'), 'utf8')).toBe(text.replace('cluster.id', '#cluster.id'))
  expect(statSync(at('meta.properties')).mode & 0o7777).toBe(0o640)
})

test.each(['', 'half a file', 'version=7\n'])(
  'recover-meta sets an unreadable meta.properties aside: %j',
  (text) => {
    writeFileSync(at('meta.properties'), text)
    const backup = run(repairMetaProperties('kafka', folder, '2026-11-21')).trim()
    expect(readFileSync(backup, 'utf8')).toBe(text)
    expect(readdirSync(folder)).toEqual(['meta.properties.2026-11-21.bak'])
  },
)

test('recover-meta edits meta.properties as the user kafka, not as root', () => {
  expect(repairMetaProperties('kafka', folder, 't').argv.slice(0, 4)).toEqual([
    'runuser',
    '--user',
    'kafka',
    '--',
  ])
})

test('recover-meta never overwrites an existing backup', () => {
  writeFileSync(at('meta.properties'), 'cluster.id=second\n')
  writeFileSync(at('meta.properties.t.bak'), 'cluster.id=first\n')
  run(repairMetaProperties('kafka', folder, 't'))
  expect(readFileSync(at('meta.properties.t.bak'), 'utf8')).toBe('cluster.id=first\n')
})
