/** The commands and the options of each of Kafka's tools. */
import { toolNames } from '../../../cli/names.ts'
import type { Option } from '../../../cli/options.ts'
import { loadTool } from '../../../cli/run.ts'
import type { Words } from './compare.ts'

export async function offeredTools(): Promise<Words> {
  const tools: Record<string, Words> = {}
  for (const name of toolNames()) {
    const { commands, options, shortenedNames } = await loadTool(name)
    tools[name] = {
      ...(commands && { commands: Object.keys(commands).join(' ') }),
      ...(shortenedNames && { syntax: 'shortened-names' }),
      ...Object.fromEntries(Object.entries(options).flatMap(spellingsOf)),
    }
  }
  return tools
}

/** Each name of an option gets an entry. It says what the option takes, and which other names mean the same. */
function spellingsOf([name, option]: readonly [string, Option]): [string, string][] {
  const { value, optionalValue, manyValues, choices = [], aliases = [], formerNames = [] } = option
  const spellings = [name, ...aliases, ...formerNames].map((one) =>
    one.length === 1 ? `-${one}` : `--${one}`,
  )
  const takes = [
    value === undefined ? 'flag' : 'value',
    ...(optionalValue ? ['optional'] : []),
    ...(manyValues ? ['many'] : []),
    ...choices.map((choice) => `=${choice}`),
  ]
  return spellings.map((one) => [one, [...takes, ...spellings.filter((other) => other !== one)].join(' ')])
}
