import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { askSyncTime, parseSyncTime } from '../../../provision/commands/sync-time.ts'
import { diskSyncsHere } from '../../../provision/local/disk-sync-local.ts'
import { LocalCluster } from '../../../provision/local/local-cluster.ts'
import { diskSync, syncLines, waitsForDisk } from '../../../provision/plan/disk-sync.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

function emptyFolder(): string {
  const folder = newPath('disk')
  mkdirSync(folder)
  return folder
}

/** Runs the command of a host here. `dd` is the script of a stand-in for that program. */
function measured(folder: string, { device = '', dd = '' } = {}): number | undefined {
  const programs = emptyFolder()
  if (dd !== '') writeFileSync(path.join(programs, 'dd'), `#!/bin/sh\n${dd}\n`, { mode: 0o755 })
  const [program, ...args] = askSyncTime(folder, device).argv
  const env = { ...process.env, PATH: `${programs}:${process.env['PATH']}` }
  return parseSyncTime(execFileSync(program!, args, { encoding: 'utf8', env }))
}

test('a host measures the disk of a folder that does not exist yet, and leaves nothing', () => {
  const folder = emptyFolder()
  expect(measured(path.join(folder, 'kafka/logs'))).toBeGreaterThan(0)
  expect(readdirSync(folder)).toEqual([])
})

test('a slow disk is measured by what it has written in a second', () => {
  const folder = emptyFolder()
  const dd = 'head -c 16384 /dev/zero > "${2#of=}"; exec sleep 60'
  expect(measured(folder, { dd })).toBeGreaterThanOrEqual(250)
  expect(readdirSync(folder)).toEqual([])
})

test('a disk that is full, or not mounted yet, is not measured', () => {
  const folder = emptyFolder()
  expect(measured(folder, { dd: ': > "${2#of=}"; exit 1' })).toBeUndefined()
  expect(measured(folder, { device: '/dev/data' })).toBeUndefined()
  expect(readdirSync(folder)).toEqual([])
})

test('the cluster on this machine measures its disk, and leaves nothing', async () => {
  const parent = emptyFolder()
  const folder = path.join(parent, 'cluster')
  expect(await diskSyncsHere(LocalCluster.planned(folder, 9092))).toMatchObject([{ folder }])
  expect(readdirSync(parent)).toEqual([])
})

test('the slowest disk gives the latency, and a slow one gets a warning', () => {
  const [fast, slow] = [0.812, 24.4].map((ms, index) => diskSync({ node: index + 1, folder: '/logs' }, ms))
  expect(syncLines([fast!])).toEqual([
    '  a disk sync takes 0.81 ms, so expect acks=all to wait about 3 ms for the disks',
  ])
  expect(syncLines([fast!, slow!])).toEqual([
    expect.stringContaining('about 72 ms'),
    expect.stringContaining('!! node 2: the disk of /logs is slow: a sync takes 24 ms'),
  ])
})

test('the disks of a cluster without the sync do not count', () => {
  expect(waitsForDisk(new Map([['log.flush.interval.ms', '1000']]))).toBe(true)
  expect(waitsForDisk(new Map([['log.flush.interval.messages', '9223372036854775807']]))).toBe(false)
})
