/** Describes whatever a handler has thrown. An error's other properties stay out, because they may hold a request with its secrets. */
import { inspect } from 'node:util'

const MAX_MESSAGE_CHARS = 1000
const MAX_STACK_CHARS = 4000
const MAX_CAUSES = 5

type Thrown = Partial<Record<'name' | 'message' | 'stack' | 'cause' | 'errors', unknown>> | null | undefined

/** A subclass that sets no name has the name `Error`. */
export function classOf(error: unknown): string {
  const { name = 'Error', stack } = (error as Thrown) ?? {}
  return (name === 'Error' && stack !== undefined && error!.constructor?.name) || String(name)
}

/** Node's error for a host with several addresses has no message, only the errors of the addresses. */
export function messageOf(error: unknown): string {
  return (ownMessageOf(error) || causeOf(error) || classOf(error)).slice(0, MAX_MESSAGE_CHARS)
}

/** The messages of the errors behind this one. */
export function causeOf(error: unknown): string | undefined {
  const chain = [error]
  for (const link of chain) {
    const { cause, errors } = (link as Thrown) ?? {}
    for (const next of [cause, ...(Array.isArray(errors) ? errors : [])])
      if (next !== undefined && next !== null && chain.length <= MAX_CAUSES && !chain.includes(next))
        chain.push(next)
  }
  const messages = chain.slice(1).map((link) => (typeof link === 'string' ? link : (link as Thrown)?.message))
  const texts = messages.filter((message) => typeof message === 'string' && message !== '')
  return texts.join('; ').slice(0, MAX_MESSAGE_CHARS) || undefined
}

export function stackOf(error: unknown): string | undefined {
  const stack = (error as Thrown)?.stack
  return typeof stack === 'string' ? stack.slice(0, MAX_STACK_CHARS) : undefined
}

/** The message with its causes. */
export function reasonOf(error: unknown): string {
  const [message, cause] = [messageOf(error), causeOf(error)]
  return cause === undefined || message.includes(cause) ? message : `${message}: ${cause}`
}

function ownMessageOf(error: unknown): string {
  const message = (error as Thrown)?.message ?? error
  return typeof message === 'string' ? message : inspect(message)
}
