/** Writes docs/cluster-keys.md from the schema that checks cluster.yaml. */
import { readFileSync } from 'node:fs'

interface Schema {
  readonly $ref?: string
  readonly type?: string | readonly string[]
  readonly description?: string
  readonly default?: unknown
  readonly enum?: readonly string[]
  readonly required?: readonly string[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly definitions?: Readonly<Record<string, Schema>>
  readonly additionalProperties?: Schema | false
  readonly items?: Schema
}

const ROOT = JSON.parse(
  readFileSync(new URL('../provision/cluster-file.schema.json', import.meta.url), 'utf8'),
) as Schema
const TYPE_NAMES: Readonly<Record<string, string>> = { object: 'mapping', array: 'list', null: 'empty' }

export function clusterKeysPage(): string {
  const sections = Object.entries(ROOT.properties!).map(([key, schema]) => {
    // An environment has the keys of the whole file.
    const own = key === 'environments' ? { ...schema, additionalProperties: false as const } : schema
    return `## ${key}\n\n${linesOf(key, own, ROOT.required!.includes(key)).join('\n')}`
  })
  return `# cluster.yaml reference

<!-- npm run docs writes this page. -->

[The guide to cluster.yaml](cluster-file.md) has examples. Here, \`nodes[].id\` is the key \`id\` of each entry in the list \`nodes\`, and \`NAME\` is a name
that you choose. [Broker and topic settings](configuration.md) have a page of their own.

${sections.join('\n\n')}
`
}

function referredTo(pointer: string | undefined): Schema | undefined {
  const steps = pointer?.split('/').slice(1)
  return steps?.reduce((part, step) => Reflect.get(part, step) as Schema, ROOT)
}

function linesOf(key: string, given: Schema, isRequired: boolean): string[] {
  const schema = { ...referredTo(given.$ref), ...given }
  const { type = [], description, items, additionalProperties } = schema
  const choices = schema.enum ?? items?.enum
  const facts = [
    [type]
      .flat()
      .map((name) => TYPE_NAMES[name] ?? name)
      .join(' or '),
    choices?.map((choice) => `\`${choice}\``).join(', '),
    isRequired && 'required',
    schema.default !== undefined && type !== 'object' && `default \`${JSON.stringify(schema.default)}\``,
  ].filter(Boolean)
  const below = (prefix: string, { properties = {}, required = [] }: Schema = {}): string[] =>
    Object.entries(properties).flatMap(([name, one]) =>
      linesOf(`${prefix}.${name}`, one, required.includes(name)),
    )
  return [
    `- \`${key}\` (${facts.join('; ')})${description ? `: ${description.replaceAll(/[*<]/g, String.raw`\$&`)}` : ''}`,
    ...below(key, schema),
    ...below(`${key}[]`, items),
    ...below(`${key}.NAME`, additionalProperties || {}),
  ]
}
