/** Text to copy. */
import { useState } from 'preact/hooks'

import { Button } from './button.tsx'
import { session } from './session.ts'
import { Text } from './text.tsx'
import { toast } from './toast.tsx'

export function CopyButton({ text, label = 'Copy' }: { text: string; label?: string }) {
  const [isCopied, setCopied] = useState(false)
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text)
    } catch {
      // Browsers have no clipboard for a page that comes from another machine without TLS.
      if (!copyByCommand(text))
        return toast('The browser refuses to copy. Select the text instead.', 'warning')
    }
    setCopied(true)
    setTimeout(() => setCopied(false), 1500)
  }
  return (
    <Button
      kind="quiet"
      small
      icon={isCopied ? 'check' : 'copy'}
      label={isCopied ? 'Copied' : label}
      onClick={() => void copy()}
    />
  )
}

function copyByCommand(text: string): boolean {
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text)
    event.preventDefault()
  }
  document.addEventListener('copy', fill)
  const isCopied = document.execCommand('copy')
  document.removeEventListener('copy', fill)
  return isCopied
}

const PROVISION = 'npm run provision --'

/** A command line, or lines for a file. */
export function Command(props: { text: string }) {
  const text = props.text.startsWith(PROVISION)
    ? (session.value?.provision ?? PROVISION) + props.text.slice(PROVISION.length)
    : props.text
  return (
    <div class="command">
      <code>
        <Text value={text} lines />
      </code>
      <CopyButton text={text} />
    </div>
  )
}
