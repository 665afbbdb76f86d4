/** Avro's form of a field that has changed its scale or unit. ../retyped.ts has the idea. A wrapper has the bytes of its only field. */
import { meaningOf } from '../../../common/logical-types.ts'
import { type Branching, branchesAfter, WRAPPER } from '../retyped.ts'
import { matches } from './compare.ts'
import { meaningOfType } from './logical.ts'
import type { Field, RecordType, Type, UnionType } from './model.ts'

const isWrapper = (type: Type): type is RecordType =>
  type.kind === 'record' && type.properties.has(WRAPPER) && type.fields.length === 1

const branchesOf = (type: Type): readonly Type[] => (type.kind === 'union' ? type.branches : [type])
const withoutNull = (type: Type): Type[] => branchesOf(type).filter(({ kind }) => kind !== 'null')
const unionOf = (branches: readonly Type[]): UnionType => ({ kind: 'union', branches, properties: new Map() })

/** The type, and the items within it. */
function levelsOf(type: Type): Type[] {
  const [item, second] = 'items' in type ? withoutNull(type.items) : []
  return item === undefined || second !== undefined ? [type] : [type, ...levelsOf(item)]
}

const AVRO: Branching<Type> = {
  unwrapped: (branch) => (isWrapper(branch) ? branch.fields[0]!.type : branch),
  describe(type) {
    const levels = levelsOf(type)
    const item = levels.at(-1)!
    return {
      kinds: levels.map(({ kind }) => kind),
      meaning: item.kind === 'string' ? meaningOf('string') : meaningOfType(item),
    }
  },
  areAlike(a, b) {
    const others = levelsOf(b)
    return levelsOf(a).every(
      (one, at) => others[at] && (matches(one, others[at]) || matches(others[at], one)),
    )
  },
}

/** A copy in which each field of each record has gone through `change`. */
function withFields(root: Type, change: (field: Field, record: RecordType) => Field): Type {
  const copies = new Map<Type, Type>()
  function copyOf(type: Type): Type {
    if (type.kind === 'union') return { ...type, branches: type.branches.map(copyOf) }
    if ('items' in type) return { ...type, items: copyOf(type.items) }
    if (type.kind !== 'record') return type
    if (!copies.has(type)) {
      const fields: Field[] = []
      copies.set(type, { ...type, fields })
      for (const field of type.fields) fields.push(change({ ...field, type: copyOf(field.type) }, type))
    }
    return copies.get(type)!
  }
  return copyOf(root)
}

/** `versions` has the latest one first. `onChange` gets each field that has a type for the first time. */
export function typeAfter(own: Type, versions: readonly Type[], onChange: (field: string) => void): Type {
  const known = new Map<string, Type>()
  for (const version of versions)
    withFields(version, (field, record) => {
      known.getOrInsert(`${record.name}.${field.name}`, field.type)
      return field
    })
  return withFields(own, (field, record) => {
    const [former, [type, second]] = [known.get(`${record.name}.${field.name}`), withoutNull(field.type)]
    if (former === undefined || type === undefined || second !== undefined) return field
    let usual = field.default
    const [today, ...others] =
      branchesAfter(type, withoutNull(former), AVRO, (label, isNew): RecordType => {
        if (isNew) onChange(field.name)
        if (usual !== undefined && usual !== null) usual = new Map([[label, usual]])
        return {
          ...record,
          name: `${record.name}_${field.name}_${label}`,
          doc: undefined,
          properties: new Map([[WRAPPER, true]]),
          fields: [{ ...field, name: label, type, doc: undefined, default: undefined }],
        }
      }) ?? []
    if (today === undefined) return field
    const branches = [...branchesOf(field.type).map((one) => (one === type ? today : one)), ...others]
    return { ...field, type: unionOf(branches), default: usual }
  })
}

/** A schema without its wrappers. */
export interface Views {
  /** Each field has today's type. Values have this type. */
  readonly shown: Type
  /** The same for the encoder: a required field stays a union, because its bytes begin with the number of its branch. */
  readonly encoded: Type
  /** For the decoder, with all branches. Other writers may choose a former one. */
  readonly decoded: Type
}

export function viewsOf(root: Type): Views {
  const viewOf = (choose: (all: Type[], today: Type[]) => Type): Type =>
    withFields(root, (field) => {
      const branches = branchesOf(field.type)
      if (field.type.kind !== 'union' || !branches.some(isWrapper)) return field
      const all = branches.map((one) => AVRO.unwrapped(one))
      const today = all.slice(0, all.some(({ kind }) => kind === 'null') ? 2 : 1)
      const [first, usual] = [branches[0]!, field.default]
      return {
        ...field,
        type: choose(all, today),
        default: isWrapper(first) && usual instanceof Map ? usual.get(first.fields[0]!.name) : usual,
      }
    })
  return {
    shown: viewOf((_, today) => (today.length === 1 ? today[0]! : unionOf(today))),
    encoded: viewOf((_, today) => unionOf(today)),
    decoded: viewOf(unionOf),
  }
}
