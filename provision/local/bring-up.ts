/** Starts brokers of the local cluster, and waits until records can be written and read through all of them. */
import { createConnection } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

import { portOfBroker } from '../../common/broker-ids.ts'
import { type Progress, silentProgress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { lastWords, runningBroker, startBroker, stopBroker } from './broker-process.ts'
import type { StartedBroker } from './broker-process.ts'
import { brokersOfNodes } from './broker-settings.ts'
import { asPlanned } from './console-local.ts'
import { STOP_TIMEOUT_MS } from './stop-local.ts'
import { prove, waitUntilInSync } from './health.ts'
import { brokerNames, writing } from './local-cluster.ts'
import type { LocalBroker, LocalCluster } from './local-cluster.ts'
import { refuseWithoutKeys } from './security-local.ts'
import { isRunning } from '../../common/runtime/process-identity.ts'
import { nounFor } from '../../common/runtime/words.ts'

/** Long enough for a slow machine. A broker that has ended is reported at once. */
const START_TIMEOUT_MS = 90_000
const UNDO_TIMEOUT_MS = 5000
const POLL_MS = 20

/**
 * Throws ProvisionError, with the broker's own output if it did not start. In that case, the brokers that this call started are
 * stopped again.
 */
export async function bringUp(
  cluster: LocalCluster,
  brokers: readonly LocalBroker[],
  { progress, cancel }: { readonly progress: Progress; readonly cancel: AbortSignal },
): Promise<void> {
  const started = new Map<LocalBroker, StartedBroker>()
  try {
    await progress.step('start', async (result) => {
      for (const broker of brokers) {
        cancel.throwIfAborted()
        started.set(broker, await writing(cluster, () => startBroker(cluster.files(broker))))
      }
      await Promise.all(
        brokers.map((broker) => waitUntilListening(cluster, broker, started.get(broker)!, cancel)),
      )
      const pidList = [...started.values()].map(({ process }) => process.pid)
      result(`${brokerNames(brokers)} (${nounFor(pidList.length, 'pid')} ${pidList.join(', ')})`)
    })
    await progress.step('records', (result) => proveStarted(cluster, started, cancel, result))
    await progress.step('replicas', (result) => waitUntilInSync(cluster, cancel, result))
  } catch (error) {
    await undo(cluster, started)
    cancel.throwIfAborted()
    throw error
  }
}

/**
 * Restarts a broker while the others serve. `write` changes its settings while it is down, so the next run can complete
 * an interrupted one.
 */
export async function restartBroker(
  cluster: LocalCluster,
  broker: LocalBroker,
  write: () => Promise<unknown>,
  cancel: AbortSignal,
): Promise<void> {
  cancel.throwIfAborted()
  const files = cluster.files(broker)
  const running = await runningBroker(files)
  if (running !== undefined) await refuseWithoutKeys(cluster, broker)
  await asPlanned(cluster, broker.id, async () => {
    if (running !== undefined) await stopBroker(files, running, STOP_TIMEOUT_MS)
    await writing(cluster, write)
    await bringUp(cluster, [broker], { progress: silentProgress, cancel })
  })
}

async function waitUntilListening(
  cluster: LocalCluster,
  broker: LocalBroker,
  started: StartedBroker,
  cancel: AbortSignal,
): Promise<void> {
  const deadline = performance.now() + START_TIMEOUT_MS
  const ports = (await brokersOfNodes(cluster, [broker])).map((id) =>
    portOfBroker(broker.port, broker.id, id),
  )
  while (ports.length > 0) {
    if (await accepts(ports[0]!)) {
      ports.shift()
      continue
    }
    await assertAlive(cluster, broker, started)
    if (performance.now() > deadline) {
      throw new ProvisionError(
        `broker ${broker.id} does not listen on port ${ports[0]} after ${START_TIMEOUT_MS / 1000} s. ` +
          `See ${cluster.files(broker).output}`,
      )
    }
    await sleep(POLL_MS, undefined, { signal: cancel })
  }
  await assertAlive(cluster, broker, started)
}

async function assertAlive(
  cluster: LocalCluster,
  broker: LocalBroker,
  started: StartedBroker,
): Promise<void> {
  if (isRunning(started.process)) return
  const files = cluster.files(broker)
  const words = (await lastWords(files, started.outputStart)).replaceAll(/^/gm, '  ')
  throw new ProvisionError(`broker ${broker.id} did not start:\n${words}\nIts output is in ${files.output}`)
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ port, host: '127.0.0.1' })
    socket.setTimeout(1000, () => socket.destroy())
    socket.once('connect', () => {
      resolve(true)
      socket.destroy()
    })
    socket.on('error', () => {})
    socket.once('close', () => resolve(false))
  })
}

/** A broker may also end after it has started to listen. Then its own output explains more than the client's error. */
async function proveStarted(
  cluster: LocalCluster,
  started: ReadonlyMap<LocalBroker, StartedBroker>,
  cancel: AbortSignal,
  result: (text: string) => void,
): Promise<void> {
  const ended = new AbortController()
  const watch = setInterval(() => {
    if (![...started.values()].every(({ process }) => isRunning(process))) ended.abort()
  }, POLL_MS)
  try {
    await prove(cluster, AbortSignal.any([cancel, ended.signal]), result)
  } catch (error) {
    for (const [broker, process] of started) await assertAlive(cluster, broker, process)
    throw error
  } finally {
    clearInterval(watch)
  }
}

async function undo(cluster: LocalCluster, started: ReadonlyMap<LocalBroker, StartedBroker>): Promise<void> {
  await Promise.all(
    [...started].map(([broker, { process }]) => stopBroker(cluster.files(broker), process, UNDO_TIMEOUT_MS)),
  )
}
