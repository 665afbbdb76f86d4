/** Slack's incoming webhooks. Slack shows `blocks`. Mattermost and Rocket.Chat take the same request, and show `text`. */
import { bodyOf, titleOf, wordsOf } from '../words.ts'
import type { ChannelKind, Message } from './channel.ts'
import { request } from './request.ts'

/** Slack refuses a section with more. */
const MAX_SECTION_CHARS = 3_000
const MAX_TEXT_CHARS = 4_000
const ZERO_WIDTH_SPACE = '\u200B'

export const slack: ChannelKind = {
  restMs: 1_000,
  send(message, { secret, signal, proxy }) {
    const words = wordsOf(message)
    const { state, subject, lines, command } = words
    const { link } = message
    const blocks = [
      markup(`${emojiOf(message)} *${state}*`),
      plain(subject),
      plain(lines.join('\n')),
      ...(command === null ? [] : [commandBlock(command)]),
      ...(link === null ? [] : [markup(`<${escaped(link).replaceAll('|', '%7C')}|Open the web UI>`)]),
    ]
    const text = fitted(withoutMentions(`${titleOf(words)}\n${bodyOf(words, link)}`), MAX_TEXT_CHARS)
    return request(
      secret,
      { text, mrkdwn: false, unfurl_links: false, unfurl_media: false, blocks },
      signal,
      proxy,
    )
  },
}

function emojiOf({ news, severity }: Message): string {
  if (news === 'over' || news === 'test') return ':white_check_mark:'
  return severity === 'critical' ? ':red_circle:' : ':warning:'
}

function plain(text: string): object {
  return {
    type: 'section',
    text: { type: 'plain_text', text: fitted(text, MAX_SECTION_CHARS), emoji: false },
  }
}

function markup(text: string): object {
  return { type: 'section', text: { type: 'mrkdwn', text, verbatim: true } }
}

/** A backtick in a name could end the code block. */
function commandBlock(command: string): object {
  const code = `To fix it:\n\`\`\`${escaped(command)}\`\`\``
  return command.includes('`') || code.length > MAX_SECTION_CHARS
    ? plain(`To fix it: ${command}`)
    : markup(code)
}

/** Without this, a group named `<!channel>` would call everybody. */
function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}

function fitted(text: string, maxChars: number): string {
  const safe = escaped(text)
  return safe.length <= maxChars
    ? safe
    : `${safe
        .slice(0, maxChars - 1)
        .replace(/&\w*$/, '')
        .toWellFormed()}…`
}

/** The other chats find mentions and Markdown's links in any text. `user@host` in a command stays as it is. */
function withoutMentions(text: string): string {
  return text.replaceAll(/(?<![a-z\d])@|\](?=\()/gi, `$&${ZERO_WIDTH_SPACE}`)
}
