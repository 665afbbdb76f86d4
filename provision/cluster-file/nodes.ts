/**
 * Changes the nodes in the text of a cluster.yaml. All other lines stay as they are. As in edit.ts, if this code does not
 * understand a layout, it refuses the change and never damages the file.
 */
import { isDeepStrictEqual } from 'node:util'

import { isMap, isScalar, isSeq, parseDocument, type YAMLSeq } from 'yaml'

import type { ClusterNode } from './cluster-file.ts'
import { othersAt, placeInText } from './environments.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import {
  changedAt,
  endOf,
  indentOf,
  meaningOf,
  pairOf,
  scalarText,
  startOf,
  withPair,
  withValue,
  withoutFlowItem,
  withoutLines,
} from './yaml-edit.ts'

/** The fields of a node in cluster.yaml, without its id. */
export type NodeFields = Partial<Omit<ClusterNode, 'id' | 'listeners' | 'encrypt'>>

/** One change, both of the text and of the values that YAML reads from it. */
interface NodeChange {
  readonly text: (nodes: YAMLSeq, index: number) => string | undefined
  readonly meaning: (nodes: readonly unknown[], index: number) => readonly unknown[]
}

/**
 * Returns the text with these fields of a node changed. `file` is for messages. `environment` is needed if the file has
 * several. Throws ProvisionError.
 */
export function withNodeFields(
  text: string,
  id: number,
  fields: NodeFields,
  file: string,
  environment?: string,
): string {
  return Object.entries(fields).reduce((before, [key, value]) => {
    const change: NodeChange = {
      text: ({ items }, index) => withField(before, items[index], key, value),
      meaning: (nodes, index) => nodes.with(index, { ...(nodes[index] as object), [key]: value }),
    }
    return changed(before, id, change, file, environment)
  }, text)
}

/** Returns the text without a node's entry. Comments beside the entry stay. Throws ProvisionError. */
export function withoutNode(text: string, id: number, file: string, environment?: string): string {
  const change: NodeChange = {
    text: (nodes, index) => withoutEntry(text, nodes, index),
    meaning: (nodes, index) => nodes.toSpliced(index, 1),
  }
  return changed(text, id, change, file, environment)
}

function changed(
  text: string,
  id: number,
  change: NodeChange,
  file: string,
  environment: string | undefined,
): string {
  const document = parseDocument(text, { keepSourceTokens: true })
  const before = meaningOf(text)
  const sharing = othersAt(before, environment, ['nodes'])
  if (sharing.length > 0) {
    throw new ProvisionError(
      `${file}: its nodes are also those of ${sharing.join(', ')}: to change node ${id} for ${environment} alone, give it its own nodes ` +
        `under environments: ${environment}`,
    )
  }
  const place = placeInText(before, environment, ['nodes'])
  const nodes = document.getIn(place, true)
  if (document.errors.length === 0 && isSeq(nodes)) {
    const index = nodes.items.findIndex((node) => isMap(node) && node.get('id') === id)
    if (index < 0) throw new ProvisionError(`${file} has no node ${id}. Nothing was changed`)
    const after = change.text(nodes, index)
    const request = changedAt(before, place, (list) => change.meaning(list as readonly unknown[], index))
    if (after !== undefined && isDeepStrictEqual(meaningOf(after), request)) return after
  }
  throw new ProvisionError(
    `${file}: node ${id} cannot be changed automatically in this layout; change its entry under nodes by hand, and run ` +
      'npm run provision -- apply',
  )
}

function withField(
  text: string,
  node: unknown,
  key: string,
  value: string | readonly string[],
): string | undefined {
  if (!isMap(node)) return undefined
  const pair = pairOf(node, key)
  if (pair !== undefined) return withValue(text, pair, valueText(text, value, pair.value))
  const first = node.items[0]?.key
  const keyText = isQuoted(first) ? JSON.stringify(key) : key
  return withPair(text, node, `${keyText}: ${valueText(text, value, first)}`)
}

/**
 * Writes the value in the style of `like`, which it replaces or follows: in quotes (so that JSON stays JSON), or as a list with
 * one item per line.
 */
function valueText(text: string, value: string | readonly string[], like: unknown): string {
  if (typeof value === 'string') return isQuoted(like) ? JSON.stringify(value) : scalarText(value)
  const items = value.map((item) => JSON.stringify(item))
  if (!isSeq(like) || like.flow === true) return `[${items.join(', ')}]`
  return items.map((item) => `- ${item}`).join(`\n${indentOf(text, startOf(like)!)}`)
}

function isQuoted(node: unknown): boolean {
  return isScalar(node) && (node.type === 'QUOTE_DOUBLE' || node.type === 'QUOTE_SINGLE')
}

function withoutEntry(text: string, nodes: YAMLSeq, index: number): string | undefined {
  const { items, srcToken } = nodes
  const [start, end] = [startOf(items[index]), endOf(items[index])]
  if (start === undefined || end === undefined) return undefined
  if (srcToken?.type !== 'block-seq') return withoutFlowItem(text, nodes, start, end)
  const hyphen = srcToken.items[index]?.start.find(({ type }) => type === 'seq-item-ind')
  return hyphen === undefined ? undefined : withoutLines(text, hyphen.offset, end)
}
