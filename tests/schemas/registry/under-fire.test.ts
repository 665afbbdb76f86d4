/** Three registries and three brokers, each a process, are killed and frozen while clients register schemas. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'

import { Cluster } from '../../../client/cluster.ts'
import { call } from '../../../common/http/call.ts'
import { freePorts } from '../../support/free-ports.ts'
import { askRegistry } from '../../support/registry.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { slowTest } from '../../support/slow-test.ts'
import { SEED } from '../../support/soak.ts'
import { startCluster } from '../../support/start-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const MAIN = path.resolve(import.meta.dirname, '../../../schemas/main.ts')
const CLIENTS = 6
const PATIENCE_MS = 240_000

class RegistryProcess {
  readonly url: string
  readonly #words: string[]
  child!: ChildProcess

  constructor(bootstrap: string[], port: number) {
    this.url = `http://127.0.0.1:${port}`
    this.#words = [
      '--max-semi-space-size=2',
      MAIN,
      '--bootstrap-server',
      bootstrap.join(),
      '--port',
      String(port),
    ]
  }

  async start(): Promise<void> {
    this.child = spawn(process.execPath, this.#words, { stdio: ['ignore', 'ignore', 'inherit'] })
    const isReady = () =>
      askRegistry(this.url, 'GET /health').then(
        ({ status }) => status === 200,
        () => false,
      )
    await waitUntil(isReady, 'the registry is ready', PATIENCE_MS)
  }

  async kill(): Promise<void> {
    if (this.child?.kill('SIGKILL')) await once(this.child, 'exit')
  }
}

/** A subject gets ten versions of about 700 bytes. */
function schemaOf(number: number): { subject: string; schema: string } {
  const fields = Array.from({ length: 12 }, (_, index) => ({
    name: `field_${number}_${index}`,
    type: 'string',
    default: '',
  }))
  return {
    subject: `topic-${Math.floor(number / 10)}-value`,
    schema: JSON.stringify({ type: 'record', name: 'Event', fields }),
  }
}

/** Expects that nothing is lost. Each fault begins after `between` more schemas are answered. */
async function underFire(count: number, between: number): Promise<{ faults: number; highestId: number }> {
  const random = randomFrom(SEED)
  const brokers = await startCluster({ overrides: { 'quorum.session.timeout.ms': '6000' } })
  const port = await freePorts(3)
  const registries = [0, 1, 2].map((index) => new RegistryProcess(brokers.bootstrap, port + index))
  const anyRegistry = (): RegistryProcess => registries[Math.floor(random() * 3)]!
  const admin = new Cluster({ bootstrap: brokers.bootstrap })
  const reader = new WireClient(brokers.bootstrap)
  const answered = new Map<number, number>()
  const done = new AbortController()
  let next = 0

  async function client(): Promise<void> {
    for (let number = next++; number < count; number = next++) {
      const { subject, schema } = schemaOf(number)
      const isAnswered = async (): Promise<boolean> => {
        const request = {
          body: JSON.stringify({ schema }),
          timeoutMs: 3000,
          maxBytes: 10_000,
          signal: done.signal,
        }
        const reply = await call(`${anyRegistry().url}/subjects/${subject}/versions`, request).catch(
          () => undefined,
        )
        done.signal.throwIfAborted()
        if (reply === undefined || reply.status >= 500) return false
        if (reply.status !== 200) throw new Error(reply.body.toString())
        answered.set(number, (JSON.parse(reply.body.toString()) as { id: number }).id)
        return true
      }
      await waitUntil(isAnswered, `schema ${number} is registered`, PATIENCE_MS)
    }
  }

  const progress = (more: number): Promise<unknown> => {
    const wanted = Math.min(count, answered.size + more)
    return waitUntil(() => done.signal.aborted || answered.size >= wanted, 'clients go on', PATIENCE_MS)
  }
  async function leader(): Promise<number> {
    const partition = () => admin.topic('_schemas')?.partitions[0]
    const isInSync = async (): Promise<boolean> => {
      await admin.retry('The leader', () => admin.refresh(['_schemas']))
      return partition()?.isrNodes.length === 3
    }
    await waitUntil(isInSync, 'all replicas of _schemas are in sync', PATIENCE_MS)
    return partition()!.leaderId
  }
  // A fault lasts until the others have taken over.
  const faults = [
    async () => {
      const id = await leader()
      await brokers.kill(id)
      await progress(CLIENTS * 2)
      await brokers.start(id)
    },
    async (registry = anyRegistry()) => {
      await registry.kill()
      await registry.start()
    },
    async ({ child } = anyRegistry()) => {
      child.kill('SIGSTOP')
      await progress(CLIENTS)
      child.kill('SIGCONT')
    },
    async () => {
      const id = await leader()
      await brokers.pause(id)
      await progress(CLIENTS * 2)
      brokers.resume(id)
    },
  ]
  let made = 0
  async function harm(): Promise<void> {
    for (await progress(between); answered.size < count && !done.signal.aborted; await progress(between))
      await faults[made++ % faults.length]!()
  }

  try {
    await Promise.all(registries.map((one) => one.start()))
    await Promise.all([harm(), ...Array.from({ length: CLIENTS }, client)])
    expect(new Set(answered.values()).size).toBe(count)

    await leader()
    const inLog = (await reader.readAll('_schemas', 0))
      .map((text) => JSON.parse(text))
      .filter((one) => one.schema)
    const expected = new Map(Array.from(answered, ([number, id]) => [id, schemaOf(number).schema]))
    expect(inLog).toHaveLength(count)
    expect(new Map(inLog.map(({ id, schema }) => [id, schema]))).toEqual(expected)
    await registries[0]!.kill()
    await registries[0]!.start()
    for (const { url } of registries) {
      const served = async () =>
        (await askRegistry(url, 'GET /schemas')).body as { id: number; schema: string }[]
      await waitUntil(
        async () => (await served()).length === count,
        'the registry has all schemas',
        PATIENCE_MS,
      )
      expect(new Map((await served()).map(({ id, schema }) => [id, schema]))).toEqual(expected)
    }
    return { faults: made, highestId: Math.max(...answered.values()) }
  } finally {
    done.abort()
    admin.close()
    await Promise.all([...registries.map((one) => one.kill()), reader.close()])
    await brokers.stop()
  }
}

test('no id has two schemas, and no answered schema is lost', async () => {
  expect((await underFire(100, 15)).faults).toBeGreaterThan(0)
}, 600_000)

slowTest(
  'the same holds for 10,000 schemas',
  async () => {
    const result = await underFire(10_000, 200)
    process.stderr.write(`${JSON.stringify(result)}\n`)
    expect(result.faults).toBeGreaterThan(8)
  },
  3_600_000,
)
