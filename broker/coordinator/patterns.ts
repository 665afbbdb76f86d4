/**
 * Compiles regular expressions that clients send. The syntax is RE2, as in Apache Kafka. RE2 matches in linear time,
 * so a client cannot block the broker with an expensive expression. The cost of a match grows with the size of the
 * compiled program, so that size is limited.
 */
import { RE2JS } from 're2js'
import { KafkaError } from '../../common/protocol/errors.ts'

const MAX_CHARS = 1_000
const TOO_LARGE = 'its repetitions make it too large'
/** Instructions of the compiled program. Ordinary expressions have a few dozen. */
const MAX_PROGRAM = 2_000

/** An expression that must be larger than this is refused before it is compiled, because that alone would take long. */
const MAX_ESTIMATE = 2 * MAX_PROGRAM

/**
 * Returns a function that tests whether the expression matches a whole text. Throws INVALID_REGULAR_EXPRESSION.
 * `what` names the expression in the error message, with the protocol's name for the field.
 */
export function compilePattern(pattern: string, what: string): (text: string) => boolean {
  try {
    if (pattern.length > MAX_CHARS) throw new Error(`it has more than ${MAX_CHARS} characters`)
    if (estimatedSize(pattern) > MAX_ESTIMATE) throw new Error(TOO_LARGE)
    const compiled = RE2JS.compile(pattern)
    if (compiled.programSize() > MAX_PROGRAM) throw new Error(TOO_LARGE)
    return (text) => compiled.testExact(text)
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    throw new KafkaError(
      'INVALID_REGULAR_EXPRESSION',
      `${what} \`${pattern.slice(0, MAX_CHARS)}\` is not a valid regular expression: ${reason}.`,
    )
  }
}

/**
 * Quoted text, an escaped character or class, a set, flags, the begin and end of a group, a counted repetition, and any other
 * character.
 */
const PARTS =
  /\\Q([\s\S]*?)(?:\\E|$)|\\[pPx]\{[^}]*\}|\\[pP][A-Z]|\\x[\da-fA-F]{2}|\\[\s\S]|\[\^?\]?(?:\[:[^:\]]*:\]|\\[\s\S]|[^\]\\])*\]|(\(\?[a-zA-Z-]*\))|(\((?:\?(?:P?<[^>]*>|[a-zA-Z-]*:))?)|(\))|\{(\d+)(?:,(\d*))?\}|[\s\S]/g

/**
 * Estimates the number of instructions without compiling: one for each character, times the repetitions around it. Nested
 * repetitions multiply, so a short expression can have millions.
 */
export function estimatedSize(pattern: string): number {
  const outer: { before: number; last: number }[] = []
  let [before, last] = [0, 0]
  const append = (size: number): void => {
    before += last
    last = size
  }
  for (const [, quoted, flags, opens, closes, least, most] of pattern.matchAll(PARTS)) {
    if (opens !== undefined) {
      outer.push({ before, last })
      before = last = 0
    } else if (closes !== undefined) {
      const size = before + last
      ;({ before, last } = outer.pop() ?? { before: 0, last: 0 })
      append(size)
    } else if (least !== undefined) {
      last *= Number(most === undefined || most === '' ? least : most)
    } else if (quoted !== undefined) {
      append(quoted.length)
    } else if (flags === undefined) {
      append(1)
    }
  }
  return outer.reduce((sum, level) => sum + level.before + level.last, before + last)
}
