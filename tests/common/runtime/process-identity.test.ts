import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import process from 'node:process'

import { identify, isRunning } from '../../../common/runtime/process-identity.ts'

test('a process is recognized while it runs, but not after it has ended', async () => {
  const child = spawn('sleep', ['60'])
  await once(child, 'spawn')
  const identity = identify(child.pid!)!
  expect(isRunning(identity)).toBe(true)
  expect(identify(child.pid!)).toEqual(identity)
  child.kill('SIGKILL')
  await once(child, 'exit')
  expect(isRunning(identity)).toBe(false)
})

test('another process with the same pid is not mistaken for the first one', () => {
  const own = identify(process.pid)!
  expect(isRunning({ ...own, startTime: `${own.startTime}0` })).toBe(false)
})

describe('on macOS', () => {
  const source = new URL('../../../common/runtime/process-identity.ts', import.meta.url).href
  const inZone = (TZ: string, program: string, ...args: string[]): string =>
    execFileSync(program, args, { env: { ...process.env, TZ }, encoding: 'utf8' }).trim()
  const call = (zone: string, expression: string): string =>
    inZone(
      zone,
      process.execPath,
      '--eval',
      `const { identify, isRunning } = await import("${source}")
      Object.defineProperty(process, 'platform', { value: 'darwin' })
      console.log(JSON.stringify(${expression}))`,
    )

  test('a process is recognized from another time zone', () => {
    expect(call('EST5', `isRunning(${call('JST-9', `identify(${process.pid})`)})`)).toBe('true')
  })

  test('a process that an earlier release recorded in local time is recognized', () => {
    const startTime = inZone('JST-9', 'ps', '-o', 'lstart=', '-p', String(process.pid)).replaceAll(/ +/g, ' ')
    expect(call('JST-9', `isRunning(${JSON.stringify({ pid: process.pid, startTime })})`)).toBe('true')
  })
})
