/** What to do about a problem: as one line for a terminal, and as steps that tell words from commands. */

/** A command of `run` never deletes records or offsets, because people copy it without reading. */
export type Step = { readonly say: string } | { readonly run: string }

export interface Fix {
  readonly command: string
  readonly steps: readonly Step[]
}

/**
 * The author marks each command: fix`attach it, then: [[npm run provision]]`. Only the template's own text has marks, so the name of
 * a group cannot become a command.
 */
export function fix(texts: TemplateStringsArray, ...values: readonly (string | number)[]): Fix {
  const parts = ['']
  for (const [index, text] of texts.entries()) {
    const [first, ...others] = text.split(/\[\[|\]\]/)
    parts.push(parts.pop()! + first, ...others)
    parts.push(parts.pop()! + (values[index] ?? ''))
  }
  const steps = parts.flatMap((part, index): Step[] => {
    const words = part.replace(/^[;.,]/, '').trim()
    return index % 2 === 1 ? [{ run: part }] : words === '' ? [] : [{ say: words }]
  })
  return { command: parts.join(''), steps }
}

export function run(command: string): Fix {
  return fix`[[${command}]]`
}

export function say(words: string): Fix {
  return fix`${words}`
}

/** A line without steps is only words. An earlier release has stored such lines with its alerts. */
export function fixIn({ command, steps }: Pick<Fix, 'command'> & Partial<Fix>): Fix {
  return steps === undefined ? say(command) : { command, steps }
}

export function reworded(given: Parameters<typeof fixIn>[0], change: (text: string) => string): Fix {
  const { command, steps } = fixIn(given)
  return {
    command: change(command),
    steps: steps.map((step) => ('run' in step ? { run: change(step.run) } : { say: change(step.say) })),
  }
}
