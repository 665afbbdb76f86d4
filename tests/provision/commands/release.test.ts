/** Releases on a host: the scripts of commands/release.ts, run by a real shell in a temporary folder. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'

import * as release from '../../../provision/commands/release.ts'
import type { Command } from '../../../provision/commands/shell.ts'
import { idOfSums, parseSums } from '../../../provision/release/release.ts'

let folder: string

beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'brokerkit-releases-'))
})

afterEach(() => {
  rmSync(folder, { recursive: true, force: true })
})

const at = (name: string): string => path.join(folder, name)

function run({ argv }: Command): string {
  return execFileSync(argv[0]!, argv.slice(1), { encoding: 'utf8', stdio: 'pipe' })
}

const SUMS = 'SHA256SUMS'

interface Archive {
  readonly id: string
  readonly bytes: Buffer
  readonly sha256: string
}

const digest = (input: string | Buffer): string => createHash('sha256').update(input).digest('hex')

/** Makes a release of one program. The files in `more` are in its archive, but not in its checksum list. */
function archive(content: string, sum = content, more: readonly string[] = []): Archive {
  rmSync(at('built'), { recursive: true, force: true })
  mkdirSync(at('built'))
  for (const name of more) writeFileSync(at(`built/${name}`), '')
  writeFileSync(at('built/program'), content)
  const sums = `${digest(sum)}  program\n`
  writeFileSync(at(`built/${SUMS}`), sums)
  const bytes = execFileSync('tar', ['-C', at('built'), '-czf', '-', '.'])
  return { id: idOfSums(parseSums(sums)), bytes, sha256: digest(bytes) }
}

function unpack({ id, bytes, sha256 }: Archive): string {
  const { argv } = release.unpackRelease(folder, id, sha256)
  execFileSync(argv[0]!, argv.slice(1), { input: bytes, stdio: 'pipe' })
  return id
}

/** The settings that a service is started with. */
const settings = (): string => at('server.properties')

function use(id: string, how: 'next' | 'back' = 'next'): void {
  mkdirSync(at(`releases/${id}`), { recursive: true })
  run(release.switchRelease(folder, id, how, [settings(), at('no-such-file')]))
}

const used = (): release.UsedReleases => release.parseUsed(run(release.lookAtUsed(folder)))

test('a complete release is unpacked, and comes into use through a link', () => {
  const second = archive('second')
  const two = second.id
  const look = (): release.FoundRelease => release.parseRelease(run(release.lookAtRelease(folder, two)))
  expect(look()).toMatchObject({ current: undefined, present: false, altered: [] })
  expect(look().freeBytes).toBeGreaterThan(0)
  const one = unpack(archive('first'))
  use(one)
  unpack(second)
  expect(look()).toMatchObject({ current: one, present: true, altered: [] })
  use(two)
  expect(look()).toMatchObject({ current: two, present: true, altered: [] })
  expect(readFileSync(at('current/program'), 'utf8')).toBe('second')
  expect(readdirSync(at('releases')).toSorted()).toEqual([one, two].toSorted())
})

test('an installed release can be packed and unpacked elsewhere', () => {
  const id = unpack(archive('first'))
  const bytes = Buffer.from(run(release.packRelease(folder, id)), 'base64')
  rmSync(at(`releases/${id}`), { recursive: true })
  unpack({ id, bytes, sha256: digest(bytes) })
  expect(readdirSync(at(`releases/${id}`)).toSorted()).toEqual([SUMS, 'VERIFIED', 'program'])
})

test('a release stays while a unit runs its etcd, even if it left the history', () => {
  const unit = at('quorum.service')
  use('one')
  writeFileSync(unit, `ExecStart=${folder}/releases/one/bin/etcd\n`)
  for (const id of ['two', 'three', 'four', 'five']) {
    mkdirSync(at(`releases/${id}`), { recursive: true })
    run(release.switchRelease(folder, id, 'next', [unit]))
  }
  expect(readdirSync(at('releases')).toSorted()).toEqual(['five', 'four', 'one', 'three'])
})

describe('the link to the tools', () => {
  function useWithTools(id: string, how: 'next' | 'back' = 'next'): void {
    mkdirSync(at(`releases/${id}/bin`), { recursive: true })
    writeFileSync(at(`releases/${id}/bin/kafka-topics`), id)
    use(id, how)
  }
  const tools = (): string => readFileSync(at('bin/kafka-topics'), 'utf8')
  const lacksLink = (): boolean => release.parseRelease(run(release.lookAtRelease(folder, 'none'))).lacksLink

  test('follows the release in use, and keeps the last tools while releases have none', () => {
    use('old')
    useWithTools('one')
    useWithTools('two')
    expect(tools()).toBe('two')
    use('one', 'back')
    expect(tools()).toBe('one')
    use('old', 'back')
    use('another')
    expect([tools(), lacksLink()]).toEqual(['one', false])
    useWithTools('three')
    expect(readdirSync(at('releases')).toSorted()).toEqual(['another', 'old', 'three'])
  })

  test('is made again if it is missing', () => {
    useWithTools('one')
    rmSync(at('bin'))
    expect(lacksLink()).toBe(true)
    run(release.linkTools(folder))
    expect([tools(), lacksLink()]).toEqual(['one', false])
  })

  test('does not replace a folder', () => {
    mkdirSync(at('bin'))
    writeFileSync(at('bin/kafka-topics'), 'Java')
    useWithTools('one')
    expect([tools(), lacksLink()]).toEqual(['Java', false])
  })
})

test.each([
  ['a cut archive', (whole: Buffer) => whole.subarray(0, -20)],
  ['a changed archive', (whole: Buffer) => Buffer.concat([whole, Buffer.from('x')])],
])('%s is refused and leaves no release behind', (_, damage) => {
  const whole = archive('first')
  expect(() => unpack({ ...whole, bytes: damage(whole.bytes) })).toThrow(/FAILED|checksum/)
  expect(readdirSync(at('releases'))).toEqual([])
})

test('a file that differs from SHA256SUMS is refused', () => {
  expect(() => unpack(archive('first', 'something else'))).toThrow(/program: FAILED/)
  expect(readdirSync(at('releases'))).toEqual([])
})

test('an exchanged archive is refused, even with correct checksums or one more file', () => {
  const { id } = archive('first')
  expect(() => unpack({ ...archive('exchanged'), id })).toThrow(release.NOT_AS_MADE)
  expect(() => unpack(archive('first', 'first', ['more']))).toThrow(release.NOT_AS_MADE)
  expect(readdirSync(at('releases'))).toEqual([])
})

test('an altered file is named, and sending the release again repairs it', () => {
  const id = unpack(archive('first'))
  writeFileSync(at(`releases/${id}/program`), 'patched')
  const look = (): string => run(release.lookAtRelease(folder, id))
  expect(release.parseRelease(look())).toMatchObject({ present: true, altered: ['program'] })
  unpack(archive('first'))
  expect(release.parseRelease(look())).toMatchObject({ present: true, altered: [] })
  expect(readdirSync(at('releases'))).toEqual([id])
})

test('files with unchanged size and times are read only in a full check', () => {
  const id = unpack(archive('first'))
  writeFileSync(at(`releases/${id}/SHA256SUMS`), `${'0'.repeat(64)}  program\n`)
  const states = execFileSync('sh', [
    '-c',
    `cd "$1" && find . -type f ! -path ./VERIFIED -printf '%P %s %T@ %C@\\n' | LC_ALL=C sort > VERIFIED`,
    'sh',
    at(`releases/${id}`),
  ])
  expect(String(states)).toBe('')
  const altered = (verify: boolean): readonly string[] =>
    release.parseRelease(run(release.lookAtRelease(folder, id, verify))).altered
  expect(altered(false)).toEqual([])
  expect(altered(true)).toEqual(['program'])
})

test('an altered file is found, even with its old size and modification time', () => {
  const id = unpack(archive('first'))
  const program = at(`releases/${id}/program`)
  writeFileSync(program, 'fIrst')
  utimesSync(program, new Date(1e12), new Date(1e12))
  expect(release.parseRelease(run(release.lookAtRelease(folder, id))).altered).toEqual(['program'])
})

describe('the history of used releases', () => {
  test('keeps the last three releases, with the settings that each was last started with', () => {
    for (const id of ['a', 'b', 'c', 'd']) {
      use(id)
      writeFileSync(settings(), `settings of ${id}`)
    }
    expect(readdirSync(at('releases')).toSorted()).toEqual(['b', 'c', 'd'])
    expect(used()).toEqual({ current: 'd', history: ['b', 'c', 'd'], backTo: undefined })
    expect(readFileSync(release.keptFile(folder, 'c', settings()), 'utf8')).toBe('settings of c')
    expect(readdirSync(at('used')).toSorted()).toEqual(['b', 'c', 'history'])
  })

  test('drops later releases after a rollback, but keeps the files of the last one', () => {
    for (const id of ['a', 'b', 'c']) use(id)
    run(release.beginRollback(folder, 'b'))
    expect(used()).toEqual({ current: 'c', history: ['a', 'b', 'c'], backTo: 'b' })
    use('b', 'back')
    run(release.endRollback(folder))
    expect(used()).toEqual({ current: 'b', history: ['a', 'b'], backTo: undefined })
    expect(readdirSync(at('releases')).toSorted()).toEqual(['a', 'b', 'c'])
    use('c')
    expect(used().history).toEqual(['a', 'b', 'c'])
  })

  test('lists a release that is used again as the last one', () => {
    for (const id of ['a', 'b', 'c', 'a']) use(id)
    expect(used().history).toEqual(['b', 'c', 'a'])
  })

  test('continues after an abandoned rollback when another release is used', () => {
    for (const id of ['a', 'b']) use(id)
    run(release.beginRollback(folder, 'a'))
    use('c')
    expect(used()).toMatchObject({ history: ['a', 'b', 'c'], backTo: undefined })
  })

  test('matches the release in use even if a run died between its two changes', () => {
    for (const id of ['a', 'b']) use(id)
    writeFileSync(at('used/history'), 'a\nb\nc\n')
    expect(used()).toMatchObject({ current: 'b', history: ['a', 'b'] })
    use('d')
    expect(used().history).toEqual(['a', 'b', 'd'])
    writeFileSync(at('used/history'), 'a\nb\n')
    expect(used()).toMatchObject({ current: 'd', history: ['a', 'b', 'd'] })
  })

  test('is empty before the first release', () => {
    expect(used()).toEqual({ current: undefined, history: [], backTo: undefined })
  })
})
