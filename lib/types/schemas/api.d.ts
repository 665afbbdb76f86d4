/// <reference types="node" />
/** What applications get from `brokerkit/schemas`. After a change, run `npm run generate`. */
export { DataError, SchemaError, type SchemaType } from './formats/format.js';
export { messageNameOf } from './serdes/message-names.js';
export { type Reference, SchemaRegistry, type SchemaText, type SubjectVersion, } from './serdes/registry-client.js';
export { RegistryAwayError, RegistryError } from './serdes/errors.js';
export type { RegistryLogin, RegistryOptions } from './serdes/registry-calls.js';
export { registryOptionsOf } from './serdes/registry-properties.js';
export { avro, jsonSchema, protobuf, type SchemaSerde, type SerdeOptions } from './serdes/serde.js';
export { schemaIdOf } from './serdes/wire.js';
export type { OwnReference, SubjectFacts, SubjectStrategy } from './serdes/writer.js';
