/** The disk reserve, with free space that the test sets. */
import { silentLogger } from '../../../../common/runtime/logger.ts'
import { DirectoryHealth } from '../../../../broker/storage/directory-health.ts'
import { loadConfig } from '../../../../broker/config/config.ts'
import { DiskReserve, reserveBytes } from '../../../../broker/storage/directories/disk-reserve.ts'
import { systemError } from '../../../support/faulty-files.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { settle } from '../../../support/replication-scene.ts'

const MiB = 1024 ** 2
const GiB = 1024 ** 3

function reserveWith(settings: Record<string, string>, totalBytes: number): number {
  return reserveBytes(loadConfig({ 'node.id': '1', 'quorum.connect': 'none', ...settings }), totalBytes)
}

class Scene {
  readonly clock = new ManualClock()
  readonly directories = ['/a/logs', '/a/more', '/b/logs'].map(
    (path) => new DirectoryHealth(path, silentLogger),
  )
  readonly free = new Map([
    ['/a', 50 * GiB],
    ['/b', 50 * GiB],
  ])
  settings: Record<string, string> = {}
  measured = 0
  readonly reserve: DiskReserve

  constructor() {
    this.reserve = new DiskReserve({
      directories: this.directories,
      reserveBytes: (totalBytes) => reserveWith(this.settings, totalBytes),
      measure: (path) => {
        this.measured += 1
        const fileSystem = path.slice(0, 2)
        return Promise.resolve({ fileSystem, totalBytes: 100 * GiB, usableBytes: this.free.get(fileSystem)! })
      },
      clock: this.clock,
      logger: silentLogger,
    })
  }

  async start(): Promise<this> {
    await this.reserve.start()
    return this
  }

  async pass(ms: number): Promise<void> {
    this.clock.advance(ms)
    await settle()
  }

  /** The directories that refuse records of clients. */
  get short(): string[] {
    return this.directories.filter(({ isShort }) => isShort).map(({ path }) => path)
  }

  close(): void {
    this.reserve.close()
  }
}

let scene: Scene

beforeEach(async () => {
  scene = await new Scene().start()
})

afterEach(() => scene.close())

test('refuses client records on a file system whose free space is below the reserve', async () => {
  scene.free.set('/a', 5 * GiB - 1)
  await scene.pass(10_000)
  expect(scene.short).toEqual(['/a/logs', '/a/more'])
  expect(() => scene.directories[0]!.mustHaveRoom()).toThrow(
    expect.objectContaining({
      error: 'KAFKA_STORAGE_ERROR',
      detail: expect.stringContaining('/a/logs has 5 GiB free of 100 GiB, less than the reserve of 5 GiB'),
    }),
  )
  expect(() => scene.directories[0]!.mustHaveSpace()).not.toThrow()
})

test('accepts client records again when 5% more than the reserve is free', async () => {
  scene.free.set('/a', 4 * GiB)
  await scene.pass(10_000)
  scene.free.set('/a', 5.1 * GiB)
  await scene.pass(500)
  expect(scene.short).toEqual(['/a/logs', '/a/more'])
  scene.free.set('/a', 5.25 * GiB)
  await scene.pass(500)
  expect(scene.short).toEqual([])
})

test('reports a shortage below the reserve, until 25% more than the reserve is free', async () => {
  const told: boolean[] = []
  scene.reserve.onShortage((isShort) => void told.push(isShort))
  const leave = async (gib: number): Promise<void> => {
    scene.free.set('/a', gib * GiB)
    await scene.pass(10_000)
  }
  await leave(4.9)
  expect(told).toEqual([true])
  await leave(6)
  await leave(5.1)
  expect(scene.short).toEqual([])
  expect(told).toEqual([true])
  scene.free.set('/b', 4 * GiB)
  await leave(5.1)
  await leave(6.3)
  expect(told).toEqual([true])
  scene.directories[2]!.failure('/b/logs', systemError('EIO', 'read', 'x'))
  await leave(6.3)
  expect(told).toEqual([true, false])
  await leave(4.9)
  const late: boolean[] = []
  scene.reserve.onShortage((isShort) => void late.push(isShort))
  expect(late).toEqual([true])
})

test('reserves the larger of disk.reserve.percent and disk.reserve.min.bytes, as currently set', async () => {
  scene.free.set('/a', 6 * GiB)
  await scene.pass(10_000)
  expect(scene.short).toEqual([])
  scene.settings = { 'disk.reserve.min.bytes': String(7 * GiB) }
  await scene.pass(10_000)
  expect(scene.short).toEqual(['/a/logs', '/a/more'])
  scene.settings = { 'disk.reserve.min.bytes': '0', 'disk.reserve.percent': '0' }
  await scene.pass(500)
  expect(scene.short).toEqual([])
})

test.each([
  ['a large disk', {}, 1000 * GiB, 50 * GiB],
  ['a disk of 16 GiB', {}, 16 * GiB, GiB],
  ['a volume of less than that', {}, 500 * MiB, 50 * MiB],
  ['a setting that is given', { 'disk.reserve.min.bytes': String(GiB) }, 500 * MiB, GiB],
])('computes the reserve for %s', (_what, settings, totalBytes, reserve) => {
  expect(reserveWith(settings, totalBytes)).toBe(reserve)
})

test('measures free space every 10 s, and more often near the reserve', async () => {
  const measurements = async (free: number): Promise<number> => {
    scene.free.set('/a', free)
    await scene.pass(10_000)
    const before = scene.measured
    for (let ms = 0; ms < 10_000; ms += 100) await scene.pass(100)
    // One measurement belongs to the other file system.
    return scene.measured - before - 1
  }
  expect(await measurements(50 * GiB)).toBe(1)
  expect(await measurements(6 * GiB)).toBe(10)
  expect(await measurements(5 * GiB + MiB)).toBe(100)
})

test('after a write finds no space, appends resume when a tenth of the reserve is free', async () => {
  const [directory] = scene.directories
  scene.free.set('/a', 100)
  await scene.pass(10_000)
  const error = directory!.failedWrite('/a/logs/t-0/0.log', systemError('ENOSPC', 'write', 'x'))
  expect(error).toMatchObject({
    error: 'KAFKA_STORAGE_ERROR',
    detail: expect.stringContaining('/a/logs is full'),
  })
  expect(directory!.isOnline).toBe(true)
  expect(() => directory!.mustHaveSpace()).toThrow('KAFKA_STORAGE_ERROR')
  scene.free.set('/a', 0.4 * GiB)
  await scene.pass(500)
  expect(() => directory!.mustHaveSpace()).toThrow('KAFKA_STORAGE_ERROR')
  scene.free.set('/a', 0.5 * GiB)
  await scene.pass(500)
  expect(() => directory!.mustHaveSpace()).not.toThrow()
  expect(() => directory!.mustHaveRoom()).toThrow('KAFKA_STORAGE_ERROR')
})

test('takes the directory offline when a flush fails for lack of space', () => {
  const [directory] = scene.directories
  directory!.failedWrite('/a/logs/t-0/0.log', systemError('ENOSPC', 'fdatasync', 'x'))
  expect(directory!.isOnline).toBe(false)
})
