import path from 'node:path'

import { execa } from 'execa'

const ROOT = path.resolve(import.meta.dirname, '../..')

test('SIGTERM ends a process whose only other listener is that of signal-exit, and its hook runs', async () => {
  const input = `
    import { onExit } from 'signal-exit'
    import { withStop } from './client/stop-signal.ts'
    onExit(() => console.log('hook'))
    setTimeout(() => {}, 20_000)
    const { promise, resolve } = Promise.withResolvers()
    await withStop(undefined, resolve, () => process.kill(process.pid) && promise)
    console.log('stopped')`
  expect(
    await execa(process.execPath, ['--input-type=module'], { input, cwd: ROOT, reject: false }),
  ).toMatchObject({ signal: 'SIGTERM', stdout: 'stopped\nhook' })
})
