/** docs/connect-keys.md, made from the tables of keys: `npm run docs` writes it, and a test holds the page to the tables. */
import { Catalog, type Kind, shortName } from '../connect/config/catalog.ts'
import { CONNECTOR_KEYS, SOURCE_TABLE } from '../connect/config/connector-keys.ts'
import { WORKER_KEYS } from '../connect/config/worker-keys.ts'
import type { Configurable, Setting } from '../connect/plugin/settings.ts'

const INTRODUCTION = `# The keys of Connect

[connect.md](connect.md) has the first steps. A worker refuses a key that would change what is written, and that it does not follow.
It only warns about an unknown key, unless that is a typo of a filter such as \`column.exclude.list\`. \`npm run docs\` generates this page.`

/** A section with so many rows of an earlier one only names their keys. */
const SHARED_KEYS = 5

const code = (text: string): string => `\`${text.replaceAll('\n', '\\n')}\``

function rowOf([key, { isRequired, default: usual, doc, choices }]: [string, Setting]): string {
  const meaning = choices === undefined ? doc : `${doc} Values: ${choices.map(code).join(', ')}.`
  const cells = [code(key), isRequired ? 'required' : usual ? code(usual) : '', meaning]
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
}

function sectionOf(
  title: string,
  { settings = {}, refused = {} }: Configurable,
  names: readonly string[] = [],
  inherited = '',
): string[] {
  const rows = Object.entries(settings).map(rowOf)
  const refusals = Object.entries(refused).map(
    ([key, { unless }]) => code(key) + (unless ? ` (unless ${code(unless)})` : ''),
  )
  return [
    `### ${title}`,
    names.map(code).join(', '),
    inherited,
    rows.length > 0 ? ['| key | default | meaning |', '| --- | --- | --- |', ...rows].join('\n') : '',
    refusals.length > 0 ? `Refused: ${refusals.join(', ')}.` : '',
  ].filter(Boolean)
}

/** The forms of a transform for keys and for values share a section. */
function sectionsOf(...kinds: Kind[]): string[] {
  const plugins = new Catalog().plugins.filter(({ kind }) => kinds.includes(kind))
  /** Maps each row that a section has explained to that section. */
  const explained = new Map<string, string>()
  return [...Map.groupBy(plugins, ({ name }) => name!.replace(/\$.*/, ''))].flatMap(([name, forms]) => {
    const [title, all] = [shortName(name), Object.entries(forms[0]!.settings ?? {})]
    const groups = Map.groupBy(all, (entry) => explained.get(rowOf(entry)))
    const [other, same = []] =
      groups.entries().find(([section, { length }]) => section && length >= SHARED_KEYS) ?? []
    const own = all.filter((entry) => !same.includes(entry))
    for (const entry of own) explained.set(rowOf(entry), explained.get(rowOf(entry)) ?? title)
    return sectionOf(
      title,
      { ...forms[0]!, settings: Object.fromEntries(own) },
      forms.flatMap((form) => [form.name!, ...(form.aliases ?? [])]),
      other && `As in [${other}](#${other.toLowerCase()}): ${same.map(([key]) => code(key)).join(', ')}.`,
    )
  })
}

/** The whole page, as Markdown that still has to be formatted. */
export function connectKeysPage(): string {
  return `${[
    INTRODUCTION,
    '## Workers',
    ...sectionOf('Every worker', { settings: WORKER_KEYS.all }),
    ...sectionOf('Standalone', { settings: WORKER_KEYS.standalone }),
    ...sectionOf('Distributed', { settings: WORKER_KEYS.distributed }),
    '## Connectors',
    ...sectionOf('Every connector', { settings: CONNECTOR_KEYS.all }),
    ...sectionOf('Every source', { ...SOURCE_TABLE, settings: CONNECTOR_KEYS.source }),
    ...sectionOf('Every sink', { settings: CONNECTOR_KEYS.sink }),
    ...sectionsOf('source', 'sink'),
    '## Converters',
    ...sectionsOf('converter'),
    '## Transforms and predicates',
    ...sectionsOf('transformation', 'predicate'),
  ].join('\n\n')}\n`
}
