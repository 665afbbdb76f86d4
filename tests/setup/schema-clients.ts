/** Other people's clients of a schema registry: Confluent's for Python and JavaScript, and franz-go's. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { buildGoModule } from './franz-go.ts'
import { npmPackage } from './npm-package.ts'
import { made, TOOLS_FOLDER } from './prerequisite.ts'
import { pythonWith } from './python-environment.ts'

const GO_SOURCE = path.resolve(import.meta.dirname, '../compat/clients/franz-go-sr')

export const confluentPython = pythonWith({
  name: 'confluent-kafka',
  version: '2.16.2',
  module: 'confluent_kafka.schema_registry.protobuf',
  extras: ['avro', 'json', 'protobuf'],
})

export const confluentJavaScript = npmPackage('@confluentinc/schemaregistry', '1.10.1')

const sources = ['main.go', 'go.mod', 'go.sum'].map((file) =>
  readFileSync(path.join(GO_SOURCE, file), 'utf8'),
)
const program = path.join(
  TOOLS_FOLDER,
  `franz-go-sr-${createHash('sha256').update(sources.join()).digest('hex').slice(0, 16)}`,
)

export const franzGoSr = made("the client on franz-go's sr", program, (report) =>
  buildGoModule(GO_SOURCE, program, report),
)
