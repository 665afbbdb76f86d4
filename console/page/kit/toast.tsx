/** Short messages about what has just happened. Errors belong beside their form, where they stay. */
import { signal } from '@preact/signals'

import { Icon } from './icons.tsx'
import { type Tone, TONE_ICONS } from './states.tsx'
import { Text } from './text.tsx'

const SHOWN_MS = 6000
const toasts = signal<readonly { readonly id: number; readonly text: string; readonly tone: Tone }[]>([])
let lastId = 0

export function toast(text: string, tone: Tone = 'ok'): void {
  const id = ++lastId
  toasts.value = [...toasts.value.slice(-2), { id, text, tone }]
  setTimeout(() => (toasts.value = toasts.value.filter((each) => each.id !== id)), SHOWN_MS)
}

export function Toasts() {
  return (
    <div class="toasts" role="status">
      {toasts.value.map(({ id, text, tone }) => (
        <div key={id} class={`toast ${tone}`}>
          <Icon name={TONE_ICONS[tone]} />
          <Text value={text} />
        </div>
      ))}
    </div>
  )
}
