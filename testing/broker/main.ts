/** The process of a broker for tests. It takes its settings from the keeper, and ends with the keeper. */
import { readSync } from 'node:fs'
import { flushCompileCache } from 'node:module'

import { type Config, loadConfig } from '../../broker/config/config.ts'
import { whyIgnored } from '../../broker/config/ignored-key.ts'
import { whyWithoutEffect } from '../../broker/config/other-keys.ts'
import { runBroker } from '../../broker/run.ts'
import { createLogger } from '../../common/runtime/logger.ts'
import { type Properties, THAW_DESCRIPTOR, type ToBroker } from '../messages.ts'

async function start(settings: Properties): Promise<void> {
  await runBroker({ loadSettings: () => configOf(settings), logger: createLogger('info') })
  // Node would write the cache at the exit, but this process will be killed.
  flushCompileCache()
  process.send!('running')
}

/** Other brokers only warn of an unknown key, but nobody reads the log of a test that passes. */
function configOf(settings: Properties): Config {
  const config = loadConfig(settings, { file: 'settings' })
  const unknown = [...config.others.keys()].find((key) => whyWithoutEffect(key) === undefined)
  if (unknown !== undefined) throw new Error(`settings: ${unknown} ${whyIgnored(unknown)}`)
  return config
}

/**
 * Blocks the event loop. SIGSTOP could stop the metadata's thread within a commit, which would block all brokers. And a stopped process
 * would not notice the end of the keeper.
 */
function freeze(): void {
  process.send!('frozen', () => {
    if (readSync(THAW_DESCRIPTOR, Buffer.alloc(1)) === 0) process.exit(1)
    process.send!('running')
  })
}

if (!process.connected) process.exit(1)
process.on('disconnect', () => process.exit(1))
process.on('message', (message: ToBroker) => (message === 'freeze' ? freeze() : void start(message.settings)))
