/**
 * Replaces control characters in text from a host. So it cannot move the cursor, ring the bell or set the terminal's
 * title. Colours and line breaks stay.
 */
export function printable(text: string): string {
  // oxlint-disable-next-line no-control-regex -- these are what it is about
  return text.replaceAll(/\u001B\[[\d;]*m|[\u0000-\u0008\u000B-\u001F\u007F-\u009F]/g, (found) =>
    found.length > 1 ? found : '?',
  )
}
