import path from 'node:path'

import { execa } from 'execa'

const SOURCE = path.resolve(import.meta.dirname, '../../../client/consumer/signal-watch.ts')

test.each([
  ['has no listener', 'for (process.kill(process.pid); ; );'],
  ['has removed its listener', "process.on('SIGTERM', Date); await 0; process.off('SIGTERM', Date)"],
  [
    'has removed all listeners',
    "process.on('SIGTERM', Date); await 0; process.removeAllListeners('SIGTERM')",
  ],
  ['gets it a second time', "process.once('SIGTERM', () => process.kill(process.pid))"],
  [
    'raises it again if nobody else listens',
    `process.prependListener('SIGTERM', function last() {
      if (process.listenerCount('SIGTERM') === 1) process.off('SIGTERM', last).kill(process.pid)
    })`,
  ],
])('SIGTERM still ends a program that %s, with two copies of the library', async (_, code) => {
  const input = `for (const copy of [1, 2]) (await import('${SOURCE}?' + copy)).watchSignals()
    setInterval(Date, 1000); ${code}; process.kill(process.pid)`
  const options = { input, reject: false, timeout: 30_000, killSignal: 'SIGKILL' } as const
  expect(await execa(process.execPath, ['--input-type=module'], options)).toMatchObject({ signal: 'SIGTERM' })
})
