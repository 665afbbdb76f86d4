/**
 * A mock of Karapace, with the calls that the client for kafkajs makes. Like Karapace, it sorts the attributes of a schema, and
 * writes each change into the topic `_schemas`. Each subject has one version.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

import { type Cluster, createTopics, Producer } from '../../../client/api.ts'
import { parseJson, printJson } from '../../../schemas/formats/exact-json.ts'

export async function startKarapace(cluster: Cluster): Promise<{ url: string; stop(): Promise<void> }> {
  await createTopics(cluster, [{ name: '_schemas', partitions: 1, configs: { 'cleanup.policy': 'compact' } }])
  const producer = new Producer(cluster)
  const store = (key: object, value: object) =>
    producer.send({ topic: '_schemas', key: JSON.stringify(key), value: JSON.stringify(value) })
  const schemas: string[] = []
  const configs = new Map<string, object>()

  async function answer(method: string, url: string, body: string): Promise<object | undefined> {
    const [, resource, subject = '', last] = url.split('/')
    switch (`${method} ${resource}`) {
      case 'GET schemas':
        return { schema: schemas[Number(last) - 1] }
      case 'GET config':
        return configs.get(subject)
      case 'PUT config':
        configs.set(subject, { compatibilityLevel: JSON.parse(body).compatibility })
        await store({ keytype: 'CONFIG', subject, magic: 0 }, configs.get(subject)!)
        return JSON.parse(body)
      case 'POST subjects': {
        const schema = printJson(parseJson(JSON.parse(body).schema), { sortsNames: true })
        const id = schemas.indexOf(schema) + 1 || schemas.push(schema)
        await store(
          { keytype: 'SCHEMA', subject, version: 1, magic: 1 },
          { subject, version: 1, id, schema, deleted: false },
        )
        return { id }
      }
      default:
        return undefined
    }
  }

  const server = createServer((request, response) => {
    text(request)
      .then((body) => answer(request.method!, request.url!, body))
      .then((found) =>
        response
          .writeHead(found ? 200 : 404, { 'content-type': 'application/vnd.schemaregistry.v1+json' })
          .end(JSON.stringify(found ?? { error_code: 40401, message: 'Subject not found.' })),
      )
      .catch((error: unknown) => response.writeHead(500).end(String(error)))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop() {
      server.close().closeAllConnections()
      return producer.close()
    },
  }
}
