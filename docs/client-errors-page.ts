/** Makes docs/client-errors.md from the table that `doctor` uses. */
import { CLIENT_ERRORS, type ClientError } from '../diagnosis/client-errors.ts'

/** Settings, tools and commands become code. */
const CODE =
  /\b[a-z]+(?:\.[a-z]+)+\b|\bkafka-[a-z-]+(?: --[a-z-]+)?|(?<=\brun )(?:doctor|status)|\bconnect(?= prints)|(?<= in )clients$/g

function sentence(text: string): string {
  const marked = text.replaceAll(CODE, '`$&`').replace(/\.?$/, '.')
  return marked[0]!.toUpperCase() + marked.slice(1)
}

function rowOf({ errors, printed, cause, fix, page }: ClientError): string {
  const texts = [...printed, ...errors].map((text) => `\`${text}\``).join(', ')
  return `| ${texts} | ${sentence(cause)} | ${sentence(fix)}${page === undefined ? '' : ` [Steps](${page})`} |`
}

export function clientErrorsPage(): string {
  const tables = Object.entries(CLIENT_ERRORS).map(
    ([title, errors]) =>
      `## ${title}\n\n| The client prints | Cause | Fix |\n| --- | --- | --- |\n${errors.map(rowOf).join('\n')}`,
  )
  return `# Errors that clients print

Search this page for a part of the message. The commands \`doctor\`, \`status\`, \`clients\` and \`connect\` follow \`npm run provision --\`.
[\`clients\`](symptoms.md#list-the-clients) shows the last error of each client.

${tables.join('\n\n')}
`
}
