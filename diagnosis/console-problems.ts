/** Finds problems of the consoles themselves, for `doctor`. They are notices, because the cluster works without its consoles. */
import type { NamedNode, Problem } from './known-problems.ts'
import { inLine, namesOf } from './words.ts'

/** A console on a host keeps a `ConsoleHealth` in this file of its folder. */
export const HEALTH_FILE = 'health.json'

export interface ConsoleHealth {
  /** The nodes whose consoles do not answer. */
  readonly silentNodes: readonly number[]
  readonly channels: readonly { readonly name: string; readonly error: string | null }[]
}

export interface ConsoleFacts {
  /** Undefined if it runs. Otherwise the state of its service, in words: "is stopped". */
  readonly down: string | undefined
  /** The time since its start. */
  readonly upMs?: number | undefined
  readonly health: ConsoleHealth | undefined
}

const MAX_SHOWN_CHARS = 200
/** Many verbs restart the consoles at their end. A console needs some seconds until it answers. */
const STARTING_MS = 30_000

/** `consoles` has the nodes that can be reached and have a console. */
export function consoleProblems(
  consoles: readonly (ConsoleFacts & { readonly node: NamedNode })[],
): Problem[] {
  const running = consoles
    .filter(({ down, upMs = Infinity }) => down === undefined && upMs >= STARTING_MS)
    .map(({ node }) => node)
  return consoles.flatMap(({ node, down, health }): Problem[] => {
    const name = `the console on node ${node.id}`
    if (down !== undefined) return [{ kind: 'console-down', node, text: `${name} ${down}` }]
    // A console or a host that is down has its own finding.
    const unreached = running.includes(node)
      ? running.filter(({ id }) => health?.silentNodes.includes(id))
      : []
    const cutOff: Problem[] =
      unreached.length === 0
        ? []
        : [{ kind: 'console-cut-off', node, text: `${name} gets no answer from ${namesOf(unreached)}` }]
    const broken = (health?.channels ?? []).flatMap(({ name: channel, error }): Problem[] => {
      if (error === null) return []
      const text = `${name} cannot send to the channel ${inLine(channel)}: ${inLine(error, MAX_SHOWN_CHARS)}`
      return [{ kind: 'channel-broken', node, about: channel, text }]
    })
    return [...cutOff, ...broken]
  })
}

/** Undefined if the text is damaged, or was written in a form that this release does not know. */
export function parseHealth(text: string): ConsoleHealth | undefined {
  try {
    const { silentNodes, channels } = JSON.parse(text) as ConsoleHealth
    return {
      silentNodes: silentNodes.map(Number),
      channels: channels.map(({ name, error }) => ({
        name: name.trim(),
        error: typeof error === 'string' ? error : null,
      })),
    }
  } catch {
    return undefined
  }
}
