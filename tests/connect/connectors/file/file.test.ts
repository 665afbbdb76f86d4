import {
  appendFileSync,
  copyFileSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { crc32, gzipSync, zstdCompressSync } from 'node:zlib'

import { encodingOf, LineSplitter } from '../../../../connect/connectors/file/line-splitter.ts'
import { fileSink } from '../../../../connect/connectors/file/sink.ts'
import * as fc from '../../../support/fast-check.ts'
import { sinkContext } from '../../support/contexts.ts'
import { follow, followAdvice, newPath, rotated } from './follow.ts'

test('lines come out the same in any encoding, with any line end, however the bytes arrive', async () => {
  const encoders = fc.constantFrom<(text: string) => Buffer>(
    (text) => Buffer.from(text),
    (text) => Buffer.from(`\uFEFF${text}`),
    (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
    (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  )
  const texts = fc.array(fc.string({ unit: fc.constantFrom('a', 'ü', '😀', '\uFFFD', '\u0a0d') }))
  await fc.assert(
    fc.property(
      texts,
      fc.constantFrom('\n', '\r', '\r\n'),
      encoders,
      fc.integer({ min: 1, max: 9 }),
      (lines, end, encode, step) => {
        const bytes = encode(lines.map((line) => line + end).join(''))
        const splitter = new LineSplitter(1000, encodingOf(bytes, 'f', undefined))
        const found = []
        for (let at = 0; at < bytes.length; at += step)
          found.push(...splitter.add(bytes.subarray(at, at + step)))
        expect(found.map(({ text }) => text)).toEqual(lines)
      },
    ),
  )
})

test('a source waits for its file and for the end of a line, and goes on between CR and LF', async () => {
  const file = newPath('late')
  const first = follow(file)
  const waiting = first.next(1)
  writeFileSync(file, 'grün\nb')
  expect(await waiting).toEqual(['grün'])
  appendFileSync(file, 'ä\r')
  expect(await first.next(1)).toEqual(['bä'])
  appendFileSync(file, '\nc\n')
  expect(await follow(file, first.positions).next(1)).toEqual(['c'])
})

test('a source follows a file that is saved by an editor, rotated, or cut', async () => {
  const file = newPath('rotated')
  writeFileSync(file, 'one\n')
  const { next } = follow(file)
  await next(1)
  writeFileSync(`${file}~`, 'one\ntwo\n')
  renameSync(`${file}~`, file)
  expect(await next(1)).toEqual(['two'])
  renameSync(file, `${file}.1`)
  appendFileSync(`${file}.1`, 'late\nlast')
  writeFileSync(file, 'a new file, which is longer\n')
  expect(await next(3)).toEqual(['late', 'last', 'a new file, which is longer'])
  writeFileSync(file, 'cut\n')
  expect(await next(1)).toEqual(['cut'])
})

test.each([3, 300])(
  'a file of %d lines that was replaced while no task ran is read from its beginning',
  async (count) => {
    const file = newPath('replaced')
    writeFileSync(file, 'old\n'.repeat(count))
    const first = follow(file)
    await first.next(count)
    writeFileSync(file, 'new\n'.repeat(count + 1))
    const second = follow(file, first.positions)
    expect(await second.next(1)).toHaveLength(count + 1)
    expect(second.context.flags.get('replaced')).toContain(`after byte ${4 * count} are not in Kafka`)
  },
)

describe('a file with the same first KiB as the one before', () => {
  const exportOf = (word: string, rows: number) => 'header\n'.repeat(200) + `${word}\n`.repeat(rows)

  test.each(['runs', 'is stopped'])('is read from its beginning if the task %s', async (state) => {
    const file = newPath('export')
    writeFileSync(file, exportOf('old', 5))
    const first = follow(file)
    await first.next(205)
    writeFileSync(file, exportOf('new', 6))
    const { next } = state === 'runs' ? first : follow(file, first.positions)
    expect(await next(1)).toHaveLength(206)
  })

  test('is continued from an offset of 0.6, which has no checksum of the last bytes', async () => {
    const file = newPath('export')
    writeFileSync(file, exportOf('old', 1))
    const offset = { position: 1400, head: crc32(exportOf('old', 1).slice(0, 1024)) }
    expect(await follow(file, [{ partition: { filename: file }, offset }]).next(1)).toEqual(['old'])
  })
})

describe('the unread lines of a rotated file', () => {
  test.each([renameSync, copyFileSync])('arrive if no task ran', async (rotate) => {
    const { file, first } = await rotated(rotate)
    const { next, context } = follow(file, first.positions)
    expect(await next(1)).toEqual(['unread'])
    expect(await next(1)).toEqual(['new'])
    expect([...context.flags]).toEqual([])
  })

  test('arrive if it was copied and cut while the task ran', async () => {
    const { first } = await rotated(copyFileSync)
    expect(await first.next(1)).toEqual(['unread'])
    expect(await first.next(1)).toEqual(['new'])
  })

  test.each(['runs', 'is stopped'])(
    'are reported if it is gone while the task %s, and arrive after the advice',
    async (state) => {
      const elsewhere = newPath('elsewhere')
      const { file, first } = await rotated((from) => copyFileSync(from, elsewhere))
      const { next, context } = state === 'runs' ? first : follow(file, first.positions)
      expect(await next(1)).toEqual(['new'])
      followAdvice(context.flags.get('replaced')!, elsewhere)
      expect(await next(1)).toEqual(['unread'])
    },
  )

  test('do not take later files with them if it is gone', async () => {
    const { file, first } = await rotated((from) => rmSync(from))
    writeFileSync(`${file}.1`, 'between\n')
    utimesSync(`${file}.1`, new Date(), new Date(Date.now() + 1000))
    writeFileSync(`${file}.3`, 'earlier\n')
    utimesSync(`${file}.3`, 1e9, 1e9)
    const { next, context } = follow(file, first.positions)
    expect([await next(2), [...context.flags.keys()]]).toEqual([['between', 'new'], ['replaced']])
  })

  test.each([
    ['with it', (from: string) => rmSync(from)],
    ['alone', (from: string) => renameSync(from, `${from}.3`)],
  ])('arrive if the next file is gone %s, and so does that after the advice', async (_, rotate) => {
    const { file, first } = await rotated(rotate)
    const elsewhere = newPath('elsewhere')
    writeFileSync(elsewhere, 'second\n')
    writeFileSync(`${file}.1`, 'third\n')
    utimesSync(`${file}.1`, new Date(), new Date(Date.now() + 1000))
    expect(await first.next(3)).toEqual(['unread', 'third', 'new'])
    followAdvice(first.context.flags.get('gap')!, elsewhere)
    expect(await first.next(1)).toEqual(['second'])
  })

  test('arrive once and in order through any rotations, stalls and restarts', async () => {
    const step = fc.record({
      rotations: fc.array(fc.constantFrom(0, 1, 3, 400), { minLength: 1, maxLength: 4 }),
      restarts: fc.boolean(),
    })
    const packings = fc.constantFrom<[string, (bytes: Buffer) => Buffer]>(
      ['', (bytes) => bytes],
      ['.gz', gzipSync],
      ['.zst', zstdCompressSync],
    )
    let logs = 0
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { maxLength: 3 }),
        packings,
        fc.boolean(),
        async (steps, [ending, pack], copies) => {
          const file = newPath(`chain${(logs += 1)}.log`)
          let [written, archives, seconds] = [0, 0, 1e9]
          const write = (count: number): string[] => {
            const lines = Array.from({ length: count }, () => `line ${(written += 1)}`)
            appendFileSync(file, lines.map((line) => `${line}\n`).join(''))
            utimesSync(file, (seconds += 10), seconds)
            return lines
          }
          const rotate = (): void => {
            for (let at = archives; at > 0; at -= 1)
              renameSync(`${file}.${at}${ending}`, `${file}.${at + 1}${ending}`)
            archives += 1
            if (copies || ending) writeFileSync(`${file}.1${ending}`, pack(readFileSync(file)))
            if (copies) truncateSync(file)
            else if (ending) rmSync(file)
            else renameSync(file, `${file}.1`)
            utimesSync(`${file}.1${ending}`, seconds, seconds)
          }
          write(2)
          let task = follow(file)
          await task.next(2)
          for (const { rotations, restarts } of steps) {
            const lines = write(1)
            for (const count of rotations) {
              rotate()
              lines.push(...write(count))
            }
            if (restarts) task = follow(file, task.positions)
            expect([await task.next(lines.length), [...task.context.flags]]).toEqual([lines, []])
          }
        },
      ),
      { numRuns: 60 },
    )
  }, 60_000)
})

test('a line of 100 MB is reported with its place, and the lines around it arrive', async () => {
  const file = newPath('long')
  writeFileSync(file, 'before\n')
  truncateSync(file, 1e8)
  appendFileSync(file, '\nafter\n')
  const { next, context } = follow(file, [], { 'errors.tolerance': 'all' })
  expect(await next(2)).toEqual(['before', 'after'])
  expect(context.rejected).toEqual([
    expect.stringContaining('ends at byte 100000001, is longer than max.line.bytes'),
  ])
})

test.each([1, 500])(
  'a line in Latin-1 after %d others fails the task, and the advice loses and repeats nothing',
  async (count) => {
    const file = newPath('latin1')
    writeFileSync(file, `${'ok\r\n'.repeat(count)}grün\r\nlast\r\n`, 'latin1')
    const first = follow(file)
    expect(await first.next(count)).toHaveLength(count)
    const failure = `Line ${count + 1} of ${file}, which ends at byte ${4 * count + 6}, cannot be decoded`
    await expect(first.next(1)).rejects.toThrow(failure)
    const message = await follow(file, first.positions).next(1).then(JSON.stringify, String)
    expect(message).toContain(failure)
    const [, encoding] = /set encoding=(\w+)/.exec(message)!
    expect(await follow(file, first.positions, { encoding }).next(2)).toEqual(['grün', 'last'])
    writeFileSync(file, readFileSync(file, 'latin1'))
    expect(await follow(file, first.positions).next(2)).toEqual(['grün', 'last'])
  },
)

test.each([Buffer.from('a\n\xFC\nb\n', 'latin1'), Buffer.from('\uFEFFa\n\uD83D\nb\n', 'utf16le')])(
  'errors.tolerance=all skips and reports a line that cannot be decoded',
  async (bytes) => {
    const file = newPath('skipped')
    writeFileSync(file, bytes)
    const { next, context } = follow(file, [], { 'errors.tolerance': 'all' })
    expect(await next(2)).toEqual(['a', 'b'])
    expect(context.rejected).toEqual([expect.stringContaining(`Line 2 of ${file}`)])
  },
)

test('UTF-16 without a byte order mark needs the setting, and a mark goes before it', async () => {
  const file = newPath('unmarked')
  writeFileSync(file, 'grün\n', 'utf16le')
  await expect(follow(file).next(1)).rejects.toThrow('Set encoding=UTF-16LE')
  expect(await follow(file, [], { encoding: 'UTF-16LE' }).next(1)).toEqual(['grün'])
  writeFileSync(file, '\uFEFFgrün\n')
  expect(await follow(file, [], { encoding: 'latin1' }).next(1)).toEqual(['grün'])
  expect(() => follow(file, [], { encoding: 'Shift_JIS' })).toThrow('It must be UTF-8')
})

test('a sink writes a line for each value, and fails on a full disk', async () => {
  const records = ['a', null, Buffer.from('b')].map((value, offset) => ({
    topic: 't',
    value,
    origin: { topic: 't', partition: 0, offset },
  }))
  const write = async (file: string): Promise<void> =>
    (await fileSink.open(sinkContext(fileSink, { file }))).write(records)
  const file = newPath('out')
  await write(file)
  expect(readFileSync(file, 'utf8')).toBe('a\nnull\nb\n')
  await expect(write('/dev/full')).rejects.toThrow(/\/dev\/full cannot be written: ENOSPC/)
})
