/** Builds the image from its Dockerfile, and runs both compose files of examples/ and the schema registry with it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'

import { jest } from '@jest/globals'

import { etcd } from '../setup/etcd.ts'
import { podman } from '../setup/podman.ts'
import { fixed } from '../support/registry.ts'
import { both, describeWith } from '../support/requires.ts'
import { slowTest } from '../support/slow-test.ts'
import { waitUntil } from '../support/wait-until.ts'
import { Engine } from './engine.ts'

jest.setTimeout(1_500_000)

await describeWith(both(podman, etcd), 'the image', ([parts, { path: etcdProgram }]) => {
  let folder: string
  let engine: Engine

  beforeAll(async () => {
    // podman needs a short path, and room for a gigabyte.
    folder = mkdtempSync('/var/tmp/podman-')
    engine = new Engine(folder, parts)
    await engine.build(etcdProgram)
    await engine.start()
  })
  afterAll(async () => {
    await engine.stop()
    rmSync(folder, { recursive: true, force: true })
  })

  /** Without systemd, no timer runs podman's health checks. Each check starts a Node, so a failed one pauses. */
  const isHealthy = (service: string): Promise<boolean> =>
    engine.podman('healthcheck', 'run', `examples-${service}-1`).then(
      () => true,
      () => sleep(1000, false),
    )

  test('the image has the licences of brokerkit, Node, etcd and the packages', async () => {
    const cat = ['run', '--rm', '--network=none', 'brokerkit', 'cat']
    expect(await engine.podman(...cat, 'LICENSE')).toContain('Apache License')
    const notices = await engine.podman(...cat, 'THIRD-PARTY-NOTICES.txt')
    const parts = ['Copyright Node.js contributors', 'pkg:golang/go.etcd.io/etcd/server', 'pkg:npm/pino@']
    expect(parts.filter((part) => !notices.includes(part))).toEqual([])
  })

  for (const [file, brokers] of [
    ['compose.yaml', ['kafka']],
    ['compose-cluster.yaml', ['kafka-1', 'kafka-2', 'kafka-3']],
  ] as const)
    slowTest(`with ${file}, records survive a killed container, and down and up`, async () => {
      const compose = (...args: string[]): Promise<string> =>
        engine.compose('-f', `examples/${file}`, ...args)
      const services = [...brokers, 'ui']
      const up = async (): Promise<void> => {
        await compose('up', '--detach', '--no-build', '--pull=never')
        for (const service of services)
          await waitUntil(() => isHealthy(service), `${service} is healthy`, 300_000)
      }
      const topic = '--bootstrap-server localhost:9092 --topic hello'
      const written: string[] = []
      const writeAndRead = async (): Promise<void> => {
        const records = Array.from({ length: 1000 }, (_, index) => String(written.length + index))
        await engine.onHost(
          `bin/kafka-console-producer.sh ${topic} --reader-property parse.key=true --message-send-max-retries 1000`,
          records.map((text) => `${text}\t${text}\n`).join(''),
        )
        written.push(...records)
        const read = await engine.onHost(`bin/kafka-console-consumer.sh ${topic} --exit-at-end`)
        expect(read.split('\n').toSorted()).toEqual(written.toSorted())
      }

      await engine.podman('tag', 'brokerkit', ...services.map((name) => `docker.io/library/examples-${name}`))
      try {
        await up()
        await writeAndRead()
        expect(
          await engine.onHost(
            `${process.execPath} -e fetch('http://127.0.0.1:9080/').then(r=>r.text()).then(console.log)`,
          ),
        ).toContain('page.js')
        await compose('kill', brokers.at(-1)!)
        if (brokers.length === 1) await up()
        await writeAndRead()
        await compose('down')
        await up()
        await writeAndRead()
      } catch (cause) {
        throw new Error(`The containers have logged:\n${await compose('logs', '--tail=30')}`, { cause })
      } finally {
        await compose('down', '--volumes', '--timeout=0')
      }
    })

  test('the registry of docs/containers.md keeps its schemas through a kill, and down and up', async () => {
    const page = readFileSync(`${import.meta.dirname}/../../docs/containers.md`, 'utf8')
    const service = /```yaml\n(schemas:\n.+?)```/s.exec(page)![1]!
    writeFileSync(`${folder}/schemas.yaml`, `services:\n${service.replaceAll(/^/gm, '  ')}`)
    const compose = (...args: string[]): Promise<string> =>
      engine.compose('-f', 'examples/compose.yaml', '-f', `${folder}/schemas.yaml`, ...args)
    const up = async (): Promise<void> => {
      await compose('up', '--detach', '--no-build', '--pull=never', 'kafka', 'schemas')
      await waitUntil(() => isHealthy('schemas'), 'the registry is healthy', 300_000)
    }
    const ask = async (path: string, body?: object): Promise<{ id: number; schema: string }> => {
      const curl = `curl --silent --noproxy * --fail-with-body http://127.0.0.1:8081${path}`
      return JSON.parse(await engine.onHost(body ? `${curl} --json @-` : curl, JSON.stringify(body)))
    }
    const registered: { id: number; schema: string }[] = []
    const registerAndRead = async (schemaType: string, schema: string): Promise<void> => {
      const { id } = await ask(`/subjects/${schemaType}/versions`, { schemaType, schema })
      registered.push({ id, schema })
      for (const one of registered) expect((await ask(`/schemas/ids/${one.id}`)).schema).toBe(one.schema)
    }

    await engine.podman('tag', 'brokerkit', 'docker.io/library/examples-kafka', 'docker.io/library/brokerkit')
    try {
      await up()
      await registerAndRead('AVRO', fixed(1))
      await compose('kill', 'schemas')
      await up()
      await registerAndRead('JSON', '{"type":"string"}')
      await compose('down')
      await up()
      await registerAndRead('PROTOBUF', 'syntax = "proto3";\n\nmessage M {\n  string a = 1;\n}\n')
    } catch (cause) {
      throw new Error(`The containers have logged:\n${await compose('logs', '--tail=30')}`, { cause })
    } finally {
      await compose('down', '--volumes', '--timeout=0')
    }
  })
})
