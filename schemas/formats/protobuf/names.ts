/** The names that a file and its imports define, and Protobuf's rules for looking them up. */
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'
import type * as pb from '@bufbuild/protobuf/wkt'

import { nearestKey } from '../../../common/properties/nearest-key.ts'
import { SCALARS, isSet, jsonNameOf, messagesOf, outerOf, within, type Source } from './source.ts'

type Kind =
  | 'package'
  | 'message'
  | 'enum'
  | 'enum value'
  | 'field'
  | 'oneof'
  | 'extension'
  | 'service'
  | 'method'

export interface Definition {
  readonly kind: Kind
  readonly fullName: string
  readonly part: object
  readonly file: pb.FileDescriptorProto
}

const HAS_MEMBERS: readonly Kind[] = ['package', 'message', 'enum', 'service']
const MAX_NAME_CHARS = 1000
const KEYWORDS = new Set([
  ...SCALARS.keys(),
  ...'message enum extend extensions option oneof reserved optional required repeated group map stream'.split(
    ' ',
  ),
])

export class Names {
  readonly #definitions = new Map<string, Definition>()
  /** The full name from which a part's options look up their names. */
  readonly #scopes = new Map<object, string>()
  /** Each file with the files that it passes on by `import public`. */
  readonly #offered = new Map<string, Set<pb.FileDescriptorProto>>()
  readonly #visible = new Map<pb.FileDescriptorProto, { files: Set<object>; packages: Set<string> }>()

  /** The file's imports must be defined already. */
  define(source: Source): void {
    const file = source.proto
    const offeredBy = (names: string[]) => [file, ...names.flatMap((name) => [...this.#offered.get(name)!])]
    const visible = offeredBy([
      ...file.dependency,
      ...file.optionDependency.filter((name) => this.#offered.has(name)),
    ])
    this.#offered.set(file.name, new Set(offeredBy(file.publicDependency.map((at) => file.dependency[at]!))))

    const add = (kind: Kind, scope: string, part: { name: string }, place: object = part): string => {
      const fullName = within(scope, part.name)
      if (fullName.length > MAX_NAME_CHARS)
        source.fail(place, `The full name of this ${kind} has more than ${MAX_NAME_CHARS} characters.`)
      if (!/^[A-Za-z_]\w*$/.test(part.name))
        source.fail(
          place,
          `${JSON.stringify(part.name)} cannot be the name of a ${kind}. Use letters, digits and _.`,
        )
      const other = this.#definitions.get(fullName)
      if (other !== undefined && (kind !== 'package' || other.kind !== 'package')) {
        const where = other.file === file ? '' : ` in ${other.file.name}`
        const hint =
          kind === 'enum value' ? ' All enums in one message or package share the names of their values.' : ''
        source.fail(
          place,
          `The ${kind} ${fullName} has the name of an earlier ${other.kind}${where}. Rename one of them.${hint}`,
        )
      }
      this.#definitions.set(fullName, { kind, fullName, part, file })
      this.#scopes.set(part, scope)
      return fullName
    }
    const addMembers = (scope: string, holder: pb.FileDescriptorProto | pb.DescriptorProto): void => {
      for (const extension of holder.extension) add('extension', scope, extension)
      for (const type of holder.enumType) {
        add('enum', scope, type)
        for (const value of type.value) add('enum value', scope, value)
      }
    }

    if (file.package !== '')
      file.package.split('.').reduce((scope, name) => add('package', scope, { name }, file), '')
    this.#visible.set(file, { files: new Set(visible), packages: new Set(visible.flatMap(packagesOf)) })
    this.#scopes.set(file, file.package)
    addMembers(file.package, file)
    for (const [name, message] of messagesOf(file)) {
      add('message', outerOf(name), message)
      for (const oneof of message.oneofDecl) add('oneof', name, oneof)
      for (const field of message.field) add('field', name, field)
      for (const range of message.extensionRange) this.#scopes.set(range, outerOf(name))
      addMembers(name, message)
    }
    for (const service of file.service) {
      const name = add('service', file.package, service)
      for (const method of service.method) add('method', name, method)
    }
  }

  /** Gives each field and method the full names of its types, with a point in front. */
  link(source: Source): void {
    const file = source.proto
    const find = (part: { name: string }, name: string, kinds: readonly Kind[]): Definition => {
      // Only the type of a field looks past other things of the same name.
      const found = this.lookUp(name, part, file, kinds.length > 1)
      if (found === undefined)
        source.fail(part, `${part.name} uses the type ${name}, which is unknown. ${this.#hint(name)}`)
      if (!kinds.includes(found.kind))
        source.fail(
          part,
          `${part.name} uses the ${found.kind} ${found.fullName}, but it needs a ${kinds.join(' or an ')}.`,
        )
      return found
    }
    const messages = [...messagesOf(file)].map(([, message]) => message)
    for (const field of [
      ...file.extension,
      ...messages.flatMap((type) => [...type.field, ...type.extension]),
    ]) {
      if (!isSet(field, 'jsonName')) field.jsonName = jsonNameOf(field.name)
      if (field.extendee !== '') field.extendee = `.${find(field, field.extendee, ['message']).fullName}`
      const isNamed = !isSet(field, 'type') || [Type.MESSAGE, Type.GROUP, Type.ENUM].includes(field.type)
      if (!isNamed && field.typeName !== '') source.fail(field, `The field ${field.name} has two types.`)
      if (!isNamed) continue
      const { kind, fullName } = find(
        field,
        field.typeName,
        field.type === Type.GROUP ? ['message'] : ['message', 'enum'],
      )
      field.typeName = `.${fullName}`
      if (field.type !== Type.GROUP) field.type = kind === 'enum' ? Type.ENUM : Type.MESSAGE
    }
    for (const method of file.service.flatMap((service) => service.method))
      for (const side of ['inputType', 'outputType'] as const)
        method[side] = `.${find(method, method[side], ['message']).fullName}`
  }

  /** The definition of a linked name. */
  get(reference: string): Definition {
    return this.#definitions.get(reference.slice(1))!
  }

  /** What `name` means where `user` stands. The innermost scope that has the name's first word decides. */
  lookUp(name: string, user: object, file: pb.FileDescriptorProto, wantsType = true): Definition | undefined {
    const { files, packages } = this.#visible.get(file)!
    const visible = (fullName: string): Definition | undefined => {
      const found = this.#definitions.get(fullName)
      return packages.has(fullName) || (found !== undefined && files.has(found.file)) ? found : undefined
    }
    if (name.startsWith('.')) return visible(name.slice(1))
    const first = name.split('.', 1)[0]!
    for (let scope = this.#scopes.get(user)!; scope !== ''; scope = outerOf(scope)) {
      const found = visible(within(scope, first))
      if (found === undefined) continue
      if (first !== name && HAS_MEMBERS.includes(found.kind)) return visible(within(scope, name))
      if (first === name && (!wantsType || found.kind === 'message' || found.kind === 'enum')) return found
    }
    return visible(name)
  }

  /** A short name for `reference` where `user` stands. A name of another package keeps its package. */
  shorten(reference: string, user: object, file: pb.FileDescriptorProto): string {
    const target = this.get(reference)
    const words = target.fullName.split('.')
    const isNear = target.file.package === file.package
    for (let from = isNear ? words.length - 1 : 0; from >= 0; from--) {
      const name = words.slice(from).join('.')
      if (!KEYWORDS.has(words[from]!) && this.lookUp(name, user, file, false) === target) return name
    }
    return reference
  }

  #hint(name: string): string {
    const elsewhere = this.#definitions.get(name.replace(/^\./, ''))
    if (elsewhere !== undefined) return `Write .${elsewhere.fullName}, and import ${elsewhere.file.name}.`
    if (name.includes('.')) return 'Import the file that defines it.'
    const types = [...this.#definitions.values()].filter(({ kind }) => kind === 'message' || kind === 'enum')
    const near = nearestKey(
      name,
      [...SCALARS.keys(), ...types.slice(0, 200).map(({ fullName }) => fullName.split('.').at(-1)!)].filter(
        (other) => other !== name,
      ),
    )
    return near === undefined
      ? 'Define it, or import its file and write its package too.'
      : `Did you mean ${near}?`
  }
}

function packagesOf(file: pb.FileDescriptorProto): string[] {
  const packages = []
  for (let name = file.package; name !== ''; name = outerOf(name)) packages.push(name)
  return packages
}
