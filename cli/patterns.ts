/** Matches names against the regular expressions of a command line. No expression can make a match take long. */
import { ToolError } from './failures.ts'

/** Names with alternatives and at most one `.*`. They cannot backtrack far, and spare the start of a tool the loading of RE2. */
const SIMPLE = /^[\w.|-]*(?:\.\*[\w.|-]*)?$/

/** Returns a function that says whether the expression matches a whole name. */
export async function nameMatcher(pattern: string): Promise<(name: string) => boolean> {
  if (SIMPLE.test(pattern)) {
    const simple = new RegExp(`^(?:${pattern})$`)
    return (name) => simple.test(name)
  }
  const compiled = await compile(pattern)
  return (name) => compiled.testExact(name)
}

async function compile(pattern: string): Promise<Record<'test' | 'testExact', (text: string) => boolean>> {
  const { RE2JS } = await import('re2js')
  try {
    return RE2JS.compile(pattern)
  } catch {
    const advice = /\(\?<?[=!]|\\\d/.test(pattern)
      ? ' Look-around and back references are not supported.'
      : ''
    throw new ToolError(`${pattern} is an invalid regex.${advice}`, 'java.lang.RuntimeException')
  }
}

/** Like `nameMatcher`, as Kafka reads `--topic`: a comma means "or", and blanks and outer quotes do not count. */
export function topicMatcher(list: string): Promise<(name: string) => boolean> {
  return nameMatcher(
    list
      .replaceAll(',', '|')
      .replaceAll(/\s/g, '')
      .replaceAll(/^["']+|["']+$/g, ''),
  )
}

/** Says what is wrong with an expression in the syntax of RE2, which brokers use for subscriptions. */
export async function regexProblem(pattern: string): Promise<string | undefined> {
  const { RE2JS, RE2JSSyntaxException } = await import('re2js')
  try {
    RE2JS.compile(pattern)
    return undefined
  } catch (error) {
    if (error instanceof RE2JSSyntaxException) return error.getDescription()
    throw error
  }
}

/** Returns a function that says whether the expression matches somewhere in a text. */
export async function textFinder(pattern: string): Promise<(text: string) => boolean> {
  if (!/[\\^$.|?*+()[\]{}]/.test(pattern)) return (text) => text.includes(pattern)
  const compiled = await compile(pattern)
  return (text) => compiled.test(text)
}
