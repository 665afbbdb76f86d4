/** Records the topic `_schemas`, and the registry's answers. */
import { fixed } from '../../support/registry.ts'
import { withBroker, withRegistry } from '../stored/applications.ts'
import { keep, PLACE } from './output.ts'

const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'F' }] }
const SCHEMAS = [
  { subject: 'id', schema: fixed(4) },
  {
    subject: 'orders',
    schema: JSON.stringify(ORDER),
    references: [{ name: 'F', subject: 'id', version: 1 }],
  },
  {
    subject: 'clicks',
    schemaType: 'PROTOBUF',
    schema: 'syntax = "proto3"; message Click { string page = 1; }',
  },
  {
    subject: 'users',
    schemaType: 'JSON',
    schema: '{"type":"object","properties":{"name":{"type":"string"}}}',
  },
  { subject: 'free', schema: fixed(5) },
  { subject: 'free', schema: fixed(6) },
]
const QUESTIONS = ['subjects', 'subjects?deleted=true', 'schemas', 'config', 'config/free', 'mode/frozen']

/** All three formats, a reference, settings, and a soft deletion. The schema with the highest id is deleted for good. */
export async function recordSchemas(): Promise<void> {
  const seen = await withBroker(PLACE, (scene) =>
    withRegistry(scene, async (registry) => {
      async function ask(request: string, content?: object): Promise<unknown> {
        const { status, body } = await registry.ask(request, content)
        if (status !== 200) throw new Error(`${request}: ${JSON.stringify(body)}`)
        return body
      }
      await ask('PUT /config', { compatibility: 'FULL' })
      await ask('PUT /config/free', { compatibility: 'NONE' })
      await ask('PUT /mode/frozen', { mode: 'READONLY' })
      const schemas = []
      for (const { subject, schema, ...more } of SCHEMAS)
        schemas.push({ subject, schema, more, id: await registry.register(subject, schema, more) })
      const hiddenId = await registry.register('hidden', fixed(7))
      const highestId = await registry.register('gone', fixed(8))
      for (const subject of ['hidden', 'gone', 'gone?permanent=true'])
        await ask(`DELETE /subjects/${subject}`)
      const answers: Record<string, unknown> = {}
      for (const question of [...QUESTIONS, `schemas/ids/${hiddenId}`])
        answers[question] = await ask(`GET /${question}`)
      return { schemas, highestId, answers }
    }),
  )
  keep('schemas', seen)
}
