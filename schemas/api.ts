/** What applications get from `brokerkit/schemas`. After a change, run `npm run generate`. */
export { DataError, SchemaError, type SchemaType } from './formats/format.ts'
export { messageNameOf } from './serdes/message-names.ts'
export {
  type Reference,
  SchemaRegistry,
  type SchemaText,
  type SubjectVersion,
} from './serdes/registry-client.ts'
export { RegistryAwayError, RegistryError } from './serdes/errors.ts'
export type { RegistryLogin, RegistryOptions } from './serdes/registry-calls.ts'
export { registryOptionsOf } from './serdes/registry-properties.ts'
export { avro, jsonSchema, protobuf, type SchemaSerde, type SerdeOptions } from './serdes/serde.ts'
export { schemaIdOf } from './serdes/wire.ts'
export type { OwnReference, SubjectFacts, SubjectStrategy } from './serdes/writer.ts'
