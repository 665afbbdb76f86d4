/** Reads principals such as `User:alice` from a command line. */
import { ToolError } from './failures.ts'
import type { Given } from './options.ts'

export function principalsOf<Name extends string>(given: Given<Name>, option: NoInfer<Name>): string[] {
  const principals = given.all(option).map((text) => text.trim())
  const wrong = principals.find((text) => text !== '' && !text.includes(':'))
  if (wrong !== undefined)
    throw new ToolError(`expected a string in format principalType:principalName but got ${wrong}`)
  if (principals.includes('')) throw new ToolError(`--${option} needs a principal, such as User:alice.`)
  return [...new Set(principals)]
}
