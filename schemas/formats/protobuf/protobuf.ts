/** Protobuf as a format. A schema is .proto text, or a FileDescriptorProto in base64. */
import { toBinary } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'

import type { Misreading } from '../../../common/logical-types.ts'
import {
  SchemaError,
  type CodecOptions,
  type Format,
  type Identity,
  type Numbering,
  type Problem,
  type References,
  type Schema,
} from '../format.ts'
import { numberingOf } from './changes.ts'
import { ProtobufCodec } from './codec.ts'
import { compareFiles } from './compare.ts'
import { isBase64, readFile, type LinkedFile } from './files.ts'
import { printFile } from './print.ts'
import { messagesOf } from './source.ts'

export class ProtobufSchema implements Schema {
  readonly type = 'PROTOBUF'
  readonly linked: LinkedFile

  constructor(linked: LinkedFile) {
    this.linked = linked
  }

  print({ normalize = false } = {}): string {
    return printFile(this.linked, normalize)
  }

  /** The order of fields counts, because our writer puts them into a key's bytes in that order. */
  identity(): Identity {
    const { package: name, messageType } = this.linked.proto
    return { text: this.print(), words: [...name.split('.'), ...messageType.map((message) => message.name)] }
  }

  pretty(): string {
    return this.print()
  }

  serialized(): string {
    return Buffer.from(toBinary(FileDescriptorProtoSchema, this.linked.proto)).toString('base64')
  }

  problemsReading(writer: Schema): Problem[] {
    return compareFiles(this.linked.file, linkedOf(writer).file).problems
  }

  misreadings(writer: Schema): Misreading[] {
    return compareFiles(this.linked.file, linkedOf(writer).file).misreadings
  }

  numbering(): Numbering {
    return numberingOf(this.linked.file)
  }

  codec(options: CodecOptions = {}): ProtobufCodec {
    return new ProtobufCodec(this.linked, linkedOf(options.reader ?? this), options)
  }
}

function linkedOf(schema: Schema): LinkedFile {
  if (schema instanceof ProtobufSchema) return schema.linked
  throw new SchemaError(`One schema has the type PROTOBUF, and the other has the type ${schema.type}.`)
}

/** The registry stores the print of a descriptor. So that print must be valid, and its message indexes must mean the same. */
function readDescriptor(text: string, references: References): LinkedFile {
  let given, printed
  try {
    given = readFile(text, references)
    printed = readFile(printFile(given, false), references)
  } catch (error) {
    // The library throws its own errors for damaged bytes inside of options.
    throw error instanceof SchemaError
      ? error
      : new SchemaError(`The descriptor is damaged: ${(error as Error).message}`, { cause: error })
  }
  const orderOf = ({ proto }: LinkedFile): string =>
    Array.from(messagesOf(proto), ([name, { options }]) => (options?.mapEntry ? '' : name)).join()
  if (orderOf(given) !== orderOf(printed))
    throw new SchemaError(
      'The descriptor has its nested messages in an order that .proto text cannot have. Compile it with protoc.',
    )
  return printed
}

export const protobuf = {
  parse: (text, references) =>
    new ProtobufSchema(isBase64(text) ? readDescriptor(text, references) : readFile(text, references)),
} satisfies Format
