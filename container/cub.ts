#!/usr/bin/env node
/** The waits of Confluent's program `cub`, which compose files use in health checks and before they create topics. */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'

import { brokersForZooKeeper } from '../cli/connect.ts'
import { readInput } from '../cli/files.ts'
import { Cluster } from '../client/cluster.ts'
import { ClientProperties, clusterOptionsOf } from '../client/properties.ts'
import { parseProperties } from '../common/properties/properties-file.ts'

const RETRY_MS = 250
const MAX_TIMER_MS = 2 ** 31 - 1
const USAGE = `usage: cub kafka-ready -b HOST:PORT,… [-c CLIENT_PROPERTIES] BROKERS SECONDS
       cub sr-ready|kr-ready|connect-ready HOST PORT SECONDS
       cub zk-ready HOST:PORT SECONDS`
const OPTIONS = {
  bootstrap_broker_list: { type: 'string', short: 'b' },
  zookeeper_connect: { type: 'string', short: 'z' },
  config: { type: 'string', short: 'c' },
  // It has no effect: the protocol comes from the client's properties.
  'security-protocol': { type: 'string', short: 's' },
  help: { type: 'boolean', short: 'h' },
} as const
/** What Schema Registry, the REST proxy and Connect answer when they are ready. */
const PAGES = new Map([
  ['sr-ready', '/config'],
  ['kr-ready', '/topics'],
  ['connect-ready', '/'],
])

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true })
  const [command = '', ...words] = positionals
  if (values.help) return void process.stdout.write(`${USAGE}\n`)
  if (command === 'zk-ready') return void process.stdout.write('No ZooKeeper is needed.\n')
  if (PAGES.has(command)) {
    const url = `http://${words[0]}:${numberOf('PORT', words[1])}${PAGES.get(command)}`
    return waitFor(url, numberOf('SECONDS', words[2]), async () => {
      const response = await fetch(url).catch(({ cause, message }: Error) => {
        throw new Error(
          `It cannot be reached: ${(cause as NodeJS.ErrnoException | undefined)?.code ?? message}`,
        )
      })
      await response.body?.cancel()
      if (!response.ok) throw new Error(`It answers with status ${response.status}.`)
    })
  }
  if (command !== 'kafka-ready') throw new Error(`This image has no command "${command}".\n${USAGE}`)
  const [wanted, seconds] = [numberOf('BROKERS', words[0]), numberOf('SECONDS', words[1])]
  const settings = parseProperties(values.config === undefined ? '' : await readInput(values.config))
  const bootstrap =
    values.bootstrap_broker_list ??
    brokersForZooKeeper(values.zookeeper_connect, { streams: process }, settings.get('security.protocol')) ??
    settings.get('bootstrap.servers')
  if (!bootstrap) throw new Error(`Name the brokers with -b.\n${USAGE}`)
  const properties = await new ClientProperties(settings.set('bootstrap.servers', bootstrap)).resolve(
    process.env,
  )
  const cluster = new Cluster(await clusterOptionsOf(properties, process.env))
  return waitFor(bootstrap, seconds, async () => {
    const { brokers } = await cluster.refresh([])
    if (brokers.length < wanted) throw new Error(`The cluster has ${brokers.length} of ${wanted} brokers.`)
  })
}

function numberOf(name: string, word = ''): number {
  if (/^\d+$/.test(word)) return Number(word)
  throw new Error(`${name} must be a whole number, not "${word}".\n${USAGE}`)
}

/** Repeats `check` until it does not throw. The time limit also ends a check that hangs. */
async function waitFor(what: string, seconds: number, check: () => Promise<void>): Promise<void> {
  let reason = 'It does not answer.'
  setTimeout(
    () => fail(`${what} is not ready after ${seconds} s. ${reason}`),
    Math.min(seconds * 1000, MAX_TIMER_MS),
  )
  for (;;) {
    try {
      return await check()
    } catch (error) {
      reason = (error as Error).message
      await sleep(RETRY_MS)
    }
  }
}

function fail(message: string): never {
  process.stderr.write(`cub: ${message}\n`)
  process.exit(1)
}

await main().catch((error: Error) => fail(error.message))
process.exit(0)
