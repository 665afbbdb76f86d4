import { execFileSync, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { appendFileSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'

import type { Position, Value } from '../../../../connect/plugin/data.ts'
import { bzip2, xz, zstd } from '../../../setup/compressors.ts'
import { both, describeWith } from '../../../support/requires.ts'
import { follow, followAdvice, newPath, rotated } from './follow.ts'

const failureOf = (task: ReturnType<typeof follow>): Promise<string> =>
  task.next(1e9).then(JSON.stringify, (error: Error) => error.message)
const packWith = (program: string) => (from: string, to: string) => {
  const ending = { gzip: 'gz', zstd: 'zst', bzip2: 'bz2' }[program] ?? program
  writeFileSync(`${to}.${ending}`, execFileSync(program, ['-1'], { input: readFileSync(from) }))
}

/** Reads the next line in a process that the shell has prepared with this command. */
function firstLineInProcess(file: string, positions: readonly Position[], preparation: string) {
  const script = `
    const { FollowedFile } = await import(process.argv[1])
    const [file, offset] = JSON.parse(process.argv[2])
    for await (const [line] of new FollowedFile(file, 100, undefined, {}).lines(offset)) {
      console.log(line.text)
      break
    }`
  const module = join(import.meta.dirname, '../../../../connect/connectors/file/followed-file.ts')
  const words = [process.execPath, '-e', script, module, JSON.stringify([file, positions.at(-1)!.offset])]
  return spawnSync('sh', ['-c', `${preparation}; exec "$@"`, 'sh', ...words], { encoding: 'utf8' })
}

test('an archive that does not fit into the temporary folder stops the task until there is room', async () => {
  const { file, first } = await rotated(packWith('gzip'))
  expect(firstLineInProcess(file, first.positions, 'ulimit -f 1').stderr).toContain('Make room there.')
  expect(firstLineInProcess(file, first.positions, 'true').stdout).toBe('unread\n')
})

await describeWith(both(xz, both(bzip2, zstd)), 'the unread lines of a packed file', () => {
  test.each(['xz', 'lzma', 'bzip2'])('arrive if it is compressed with %s', async (program) => {
    const { file, first } = await rotated(packWith(program))
    for (const { next, context } of [follow(file, first.positions), first])
      expect([await next(2), [...context.flags]]).toEqual([['unread', 'new'], []])
  })

  test('stop a task that lacks the program, and arrive after either advice', async () => {
    const { file, first } = await rotated(packWith('xz'))
    const run = (PATH: string) => firstLineInProcess(file, first.positions, `PATH='${PATH}'`)
    const [message] = /Install xz for the worker.*/.exec(run(newPath('nothing')).stderr)!
    expect(run(process.env['PATH']!).stdout).toBe('unread\n')
    followAdvice(message)
    expect(run(newPath('nothing')).stdout).toBe('unread\n')
  })

  describe.each(['gzip', 'zstd', 'xz', 'bzip2'])('in an archive of %s that lacks its end', (program) => {
    /** Enough for several blocks of each format. */
    const lines = Array.from({ length: 8000 }, () => randomUUID())

    test.each(['the one being read', 'a later one'])(
      'stop the task if it is %s, and arrive after either advice',
      async (which) => {
        const folder = newPath("it's a folder")
        mkdirSync(folder)
        const file = join(folder, 'log')
        writeFileSync(file, 'read\n')
        const first = follow(file)
        await first.next(1)
        if (which === 'a later one') renameSync(file, `${file}.2`)
        appendFileSync(file, `${lines.join('\n')}\n`)
        packWith(program)(file, `${file}.1`)
        writeFileSync(file, 'new\n')
        const archive = join(
          folder,
          readdirSync(folder).find((name) => name.startsWith('log.1'))!,
        )
        const sound = readFileSync(archive)
        const damage = (): Promise<string> => {
          writeFileSync(archive, sound.subarray(0, -100))
          return failureOf(follow(file, first.positions))
        }
        expect(await damage()).toContain(`${archive} may have lines that are not in Kafka`)
        writeFileSync(archive, sound)
        expect(await follow(file, first.positions).next(lines.length + 1)).toEqual([...lines, 'new'])
        followAdvice(await damage())
        const { next, context } = follow(file, first.positions)
        const saved: Value[] = []
        while (saved.at(-1) !== 'new') saved.push(...(await next(1)))
        expect([saved.slice(0, 4000), [...context.flags]]).toEqual([lines.slice(0, 4000), []])
        expect(readdirSync(folder).filter((name) => name.endsWith(basename(archive)))).toHaveLength(1)
      },
      60_000,
    )
  })
})
