/**
 * The keeper is the process between a test and its brokers. However the test's process ends, the system closes its channel to the keeper.
 * The keeper then kills the brokers and removes their folder.
 */
import { inspect } from 'node:util'

import type { FromKeeper, ToKeeper } from '../messages.ts'
import { KeptCluster } from './kept-cluster.ts'

const send = (message: FromKeeper): void => void process.send!(message, () => {})
const cluster = new KeptCluster(process.argv.at(-1)!, (broker, log) => send({ broker, log }))

function end(): void {
  void cluster.remove().finally(() => process.exit())
}

async function answer(message: ToKeeper): Promise<void> {
  if (message === 'stop') return end()
  const { call, name, args } = message
  try {
    send({ call, value: await (cluster[name] as (...args: unknown[]) => Promise<unknown>)(...args) })
  } catch (error) {
    send({ call, error: (error as Error).message })
  }
}

if (!process.connected) process.exit()
for (const event of ['disconnect', 'SIGINT', 'SIGTERM', 'SIGHUP']) process.on(event, end)
process.on('uncaughtException', (error) => {
  process.exitCode = 1
  if (process.connected) process.stderr.write(inspect(error))
  end()
})
process.on('message', (message: ToKeeper) => void answer(message))
