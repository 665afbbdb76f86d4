/** Log directories that somebody has copied with `*`, and partitions that are symbolic links. */
import { execSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, symlinkSync, truncateSync } from 'node:fs'
import { readLogDirectory } from '../../../../broker/storage/directories/directory-reading.ts'
import type { LogManager } from '../../../../broker/storage/directories/log-manager.ts'
import { nodeFiles } from '../../../../broker/storage/files.ts'
import { clientBatch, openLogs, storageConfig, TOPIC_ID, valuesOf } from '../../../support/log-scene.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const newPath = tempFolder()
const SYNCED = storageConfig.topic(new Map([['flush.messages', '1']]))
const clock = new ManualClock()
const open = (directory: string): Promise<LogManager> =>
  openLogs(directory, undefined, { clock, overridesOf: () => SYNCED.overrides })

async function valuesIn(directory: string): Promise<string> {
  const logs = await open(directory)
  const log = logs.get('t', 0)
  const values = log === undefined ? [] : valuesOf(log).map(({ value }) => value)
  await logs.close()
  return values.join('')
}

/** Returns the commands that the refusal of a start names. */
async function adviceFor(directory: string): Promise<string[]> {
  const { message } = (await open(directory).catch((error: unknown) => error)) as Error
  return message.match(/cp -a \S+ \S+|rm \/.*/g)!
}

/** Returns a closed directory with the record `a`, and the same after a power cut, when only its journal has `b` and `c`. */
async function written(): Promise<{ closed: string; cut: string }> {
  const [closed, cut] = [newPath('closed'), newPath('cut')]
  const logs = await open(closed)
  await logs.confirmComplete(1)
  const log = await logs.create('t', 0, TOPIC_ID, SYNCED)
  for (const value of 'abc') await log.appendAsLeader(clientBatch([value]), 0)
  cpSync(closed, cut, { recursive: true })
  truncateSync(`${cut}/t-0/${'0'.repeat(20)}.log`, clientBatch(['a']).length)
  await logs.close()
  return { closed, cut }
}

describe('a copy without hidden files', () => {
  function copyOf(old: string): string {
    const copy = newPath('copy')
    execSync(`mkdir ${copy} && cp -a ${old}/* ${copy}/`)
    return copy
  }

  test('is refused after a power cut, until it is made again', async () => {
    const { cut } = await written()
    const copy = copyOf(cut)
    expect(() => readLogDirectory(nodeFiles, copy)).toThrow('hidden files')
    await adviceFor(copy)
    execSync((await adviceFor(copy))[0]!.replace('OLD', cut))
    expect(await valuesIn(copy)).toBe('abc')
  })

  test.each(['.keep', '.clock'])('is refused in a folder that had a file %s', async (name) => {
    const copy = copyOf((await written()).cut)
    execSync(`touch ${copy}/${name}`)
    await expect(open(copy)).rejects.toThrow('hidden files')
  })

  test('starts with the records of its segments if the original is gone', async () => {
    const copy = copyOf((await written()).cut)
    execSync((await adviceFor(copy))[1]!)
    expect(await valuesIn(copy)).toBe('a')
  })

  test('starts after a clean stop', async () => {
    expect(await valuesIn(copyOf((await written()).closed))).toBe('abc')
  })

  test('is not suspected if release 0.6 has removed the journal', async () => {
    const { closed } = await written()
    execSync(`touch ${closed}/journal-0.exists`)
    expect(await valuesIn(closed)).toBe('abc')
    expect(existsSync(`${closed}/journal-0.exists`)).toBe(false)
  })
})

describe('a partition that is a link', () => {
  function link(directory: string): string {
    const target = newPath('target')
    renameSync(`${directory}/t-0`, target)
    symlinkSync(target, `${directory}/t-0`)
    return target
  }

  test('gets its records from the journal', async () => {
    const { cut } = await written()
    link(cut)
    expect(readLogDirectory(nodeFiles, cut).partitions).toMatchObject([{ topic: 't', endOffset: 3 }])
    expect(await valuesIn(cut)).toBe('abc')
  })

  test.each(['gone', 'an empty mount point'])(
    'keeps its directory offline while its target is %s',
    async (state) => {
      const { cut } = await written()
      const target = link(cut)
      renameSync(target, `${target}.away`)
      if (state !== 'gone') mkdirSync(target)
      await expect(open(cut)).rejects.toThrow('leads to no partition')
      renameSync(`${target}.away`, target)
      expect(await valuesIn(cut)).toBe('abc')
    },
  )

  test('can be given up', async () => {
    const { closed } = await written()
    const target = link(closed)
    renameSync(target, `${target}.away`)
    execSync((await adviceFor(closed))[0]!)
    expect(await valuesIn(closed)).toBe('')
  })

  test.each(['the running broker', 'the next start'])('is deleted with its files by %s', async (by) => {
    const { closed } = await written()
    const target = link(closed)
    let logs = await open(closed)
    await logs.delete('t', 0)
    if (by === 'the running broker') clock.advance(60_000)
    else {
      await logs.close()
      logs = await open(closed)
    }
    await waitUntil(() => !readdirSync(closed).some((name) => name.startsWith('t-0')), 'the link is removed')
    await logs.close()
    expect(readdirSync(target)).toEqual([])
  })
})
