/** The keys that both HTTP sinks have. */
import { setting, type ValuesOf } from '../../plugin/settings.ts'

export const MAX_WAIT_MS = 2 ** 31 - 1
const NEVER_REFUSALS = [401, 403, 407, 408, 429, 502, 503, 504]

function statusesOf(text: string): (status: number) => boolean {
  const ranges = setting
    .list()
    .parse(text)
    .map((range) => {
      const [, from, to = from] = /^([2-5]\d\d)(?:-(\d{3}|))?$/.exec(range) ?? []
      if (from === undefined) throw new Error('It must list statuses or ranges, such as 404,420-429,500-.')
      return { from: Number(from), to: Number(to || Infinity) }
    })
  return (status) => ranges.some(({ from, to }) => status >= from && status <= to)
}

function refusalsOf(text: string): (status: number) => boolean {
  const isRefusal = statusesOf(text)
  const wrong = NEVER_REFUSALS.filter(isRefusal)
  if (wrong.length === 0) return isRefusal
  throw new Error(
    `Leave out ${wrong.join(', ')}: an outage or wrong credentials would turn all records into dead letters.`,
  )
}

export const commonSettings = {
  'max.retries': setting.integer({
    default: 10,
    doc: 'How often a request is repeated before the task fails.',
  }),
  'retry.backoff.ms': setting.integer({
    default: 3000,
    max: MAX_WAIT_MS,
    doc: 'The wait before a retry, unless Retry-After asks for more.',
  }),
  'retry.on.status.codes': setting.custom(statusesOf, {
    default: '408,425,429,500-',
    doc: 'The statuses after which a request is repeated.',
  }),
  'reject.on.status.codes': setting.custom(refusalsOf, {
    default: '207,400,409,413,414,422',
    doc: 'The statuses by which the destination refuses a record.',
  }),
  'reject.on.failure.in.body': setting.boolean({
    default: true,
    doc: 'A 2xx response also refuses its records if its body reports a failure, such as `"ok": false` (only in brokerkit).',
  }),
  'concurrency.limit': setting.integer({
    default: 1,
    min: 1,
    max: 256,
    doc: 'How many requests a task sends at once, for records with different keys.',
  }),
  'decimal.format': setting.choice(['BASE64', 'NUMERIC'], {
    optional: true,
    doc: 'How a Decimal is written in JSON. BASE64 lacks the scale. Unless it is set, a Decimal stops the task.',
  }),
  'oauth2.client.id': setting.text({ optional: true, doc: 'The client that asks for a token.' }),
  'oauth2.client.secret': setting.secret({ optional: true, doc: 'The secret of that client.' }),
  'oauth2.client.scope': setting.text({ optional: true, doc: 'The scope of the token.' }),
}

export type CommonSettings = ValuesOf<typeof commonSettings>

export const tokenSettings = {
  url: setting.url({ optional: true, doc: 'Where the client gets its token.' }),
  mode: setting.choice(['header', 'url'], {
    default: 'header',
    doc: "Whether the client's id and secret go into the Authorization header, or into the form.",
  }),
  property: setting.text({ default: 'access_token', doc: 'The field of the answer that has the token.' }),
}
