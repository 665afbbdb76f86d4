/** Makes one call of the schema registry of this machine, with the registry's own login. */
import { readFileSync } from 'node:fs'

import { ClientProperties } from '../../client/properties.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import { registryOptionsOf } from '../../schemas/serdes/registry-properties.ts'
import { SchemaRegistry } from '../../schemas/serdes/registry-client.ts'

export interface RegistryCall {
  readonly method: string
  readonly path: string
  readonly body?: object | undefined
}

export type RegistryAnswer = { readonly answer: unknown } | { readonly failure: string }

/** `file` has the registry's settings. Its first listener is on loopback. */
export async function callRegistry(
  file: string,
  { method, path, body }: RegistryCall,
): Promise<RegistryAnswer> {
  try {
    const settings = parseProperties(readFileSync(file, 'utf8'))
    const keys = new ClientProperties([
      ...Array.from(settings, ([key, value]) => [key.replace(/^kafkastore\./, ''), value] as const),
      ['schema.registry.url', settings.get('listeners')!.split(',')[0]!],
      ['basic.auth.credentials.source', settings.has('kafkastore.sasl.mechanism') ? 'SASL_INHERIT' : ''],
    ])
    return { answer: await new SchemaRegistry((await registryOptionsOf(keys))!).request(method, path, body) }
  } catch (error) {
    return { failure: (error as Error).message }
  }
}
