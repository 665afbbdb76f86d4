/** Messages name commands without the options that choose a local cluster. This adds them, so that no advice is for another cluster. */
import { asTyped } from '../../common/runtime/as-typed.ts'
import { withOption } from '../../diagnosis/words.ts'

interface Choice {
  readonly folder?: string | undefined
  readonly needsLocal?: boolean
}

let choice: Choice = {}

export function printFor(chosen: Choice): void {
  choice = chosen
}

export function asPrinted(text: string): string {
  const named = choice.folder === undefined ? text : withOption(text, '--folder', choice.folder)
  return asTyped(choice.needsLocal ? withOption(named, '--local') : named)
}
