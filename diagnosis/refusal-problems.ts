/** Turns the brokers' lasting refusals into problems: one for each error, user and subject, whichever brokers have refused. */
import type { LastingRefusal } from '../common/runtime/symptoms.ts'
import { clientErrorOf } from './client-errors.ts'
import type { Problem } from './known-problems.ts'
import type { Place } from './places.ts'
import { type Case, type RefusalReport, summedRefusals } from './refusal-sum.ts'
import { fix, say } from './steps.ts'
import {
  causeFrom,
  clientOf,
  logsAt,
  MAX_NAME_CHARS,
  MAX_NAMED,
  quoted,
  sinceText,
  userOf,
} from './symptom-words.ts'
import { ageText, inLine } from './words.ts'
import { ERRORS, type ErrorName } from '../common/protocol/errors.ts'
import { listed, shellWord } from '../common/runtime/words.ts'

const MAX_PROBLEMS = 20

/** The reasons of refused connections that hit every client, whatever its address. */
const BROKER_IS_FULL = /^the limit (max\.connections|open files) is reached/

export interface Caller {
  /** People run `status` right after a repair. A refusal that may be over is then only a notice. */
  readonly looksOnce?: boolean
  /** Whether the cluster's file has this user. */
  isManaged?(user: string): boolean
  /** The rights that the file gives for this request and that the cluster lacks, in words. */
  missingFor?(refusal: LastingRefusal): string | undefined
  /** The ACL that denies this request, with its rule in words. */
  denialOf?(refusal: LastingRefusal): { readonly principal: string; readonly rule: string } | undefined
}

export function refusalProblems(brokers: readonly RefusalReport[], place: Place, caller: Caller): Problem[] {
  const cases = summedRefusals(brokers).lasting.filter(({ error }) => error !== 'THROTTLED')
  return [...Map.groupBy(cases, errorAndUserOf)]
    .flatMap(bySubject)
    .slice(0, MAX_PROBLEMS)
    .map(([about, alike]) => problemOf(about, alike, place, caller))
}

/** Some clients give up after one refused permission. Each user gets a notice for those that have not lasted. */
export function deniedProblems(brokers: readonly RefusalReport[], place: Place, caller: Caller): Problem[] {
  const keyOf = (one: LastingRefusal): string =>
    `${errorAndUserOf(one)} ${one.hasManyNames ? '' : nameOf(one)}`
  const lasting = new Set(summedRefusals(brokers).lasting.map(keyOf))
  const denied = brokers
    .flatMap(({ recent = [] }) => recent)
    .filter(({ error, hasManyNames }) => error.endsWith('AUTHORIZATION_FAILED') && !hasManyNames)
    .filter((one) => !lasting.has(keyOf(one)) && !lasting.has(keyOf({ ...one, hasManyNames: true })))
    .toSorted((a, b) => a.quietMs - b.quietMs)
  return [...Map.groupBy(denied, ({ user = '' }) => inLine(user, MAX_NAME_CHARS))]
    .slice(0, MAX_PROBLEMS)
    .map(([user, cases]) => {
      const rights = cases.map(({ right, api }) =>
        right ? `${right.operation} ${right.type} ${quoted(right.name)}` : `call ${api}`,
      )
      return {
        kind: 'client-refused',
        about: user,
        text: `User:${user} was not allowed to ${listed([...new Set(rights)], 3)}. The last refusal was ${ageText(cases[0]!.quietMs)} ago, for ${clientOf({ ...cases[0]!, user: undefined })}`,
        ...adviceFor(cases, place, caller),
      }
    })
}

/** A client chooses the name of a failed login, so that name must not make a new alert. */
export function errorAndUserOf(refusal: LastingRefusal): string {
  const user = refusal.api === undefined ? undefined : userOf(refusal)
  return user === undefined ? refusal.error : `${refusal.error}:${inLine(user, MAX_NAME_CHARS)}`
}

/** The first few topics or groups get a problem each. The others share one. */
function bySubject([kind, cases]: [string, Case[]]): [about: string, Case[]][] {
  const named = cases.filter(({ hasManyNames }) => !hasManyNames).map(nameOf)
  const first = [...new Set(named)].filter(Boolean).slice(0, MAX_NAMED)
  return [
    ...Map.groupBy(cases, (one) =>
      first.includes(nameOf(one)) ? `${kind}:${inLine(nameOf(one), MAX_NAME_CHARS)}` : kind,
    ),
  ]
}

function nameOf({ group, topic }: LastingRefusal): string {
  return group ?? topic ?? ''
}

function problemOf(about: string, cases: readonly Case[], place: Place, caller: Caller): Problem {
  const full = cases.find(
    ({ error, reason = '' }) => error === 'CONNECTION_REFUSED' && BROKER_IS_FULL.test(reason),
  )
  const shown = full ?? cases.find(({ reason }) => reason) ?? cases[0]!
  const all = <T>(of: (one: Case) => T | undefined): T[] => [
    ...new Set(cases.flatMap((one) => of(one) ?? [])),
  ]
  const names = { topics: all(({ topic }) => topic), groups: all(({ group }) => group) }
  const subjects = [
    ...names.groups.map((group) => `group ${quoted(group)}`),
    ...names.topics.map((topic) => `topic ${quoted(topic)}`),
    ...all(({ transactionalId }) => transactionalId).map((id) => `transactional id ${quoted(id)}`),
  ]
  const ids = all(({ broker }) => broker).toSorted((a, b) => a - b)
  const { said, ...cause } = causeFrom(shown)
  const text = [
    ids.length === 1 ? `broker ${ids[0]} keeps` : `brokers ${ids.join(', ')} keep`,
    'refusing',
    ...(shown.api === undefined
      ? []
      : [
          listed(
            all(({ api }) => api),
            3,
          ),
          ...(subjects.length > 0 ? [`for ${listed(subjects, 3)}`] : []),
          'from',
        ]),
    listed(all(clientOf), 3),
    `${sinceText(cases[0]!.sinceMs)}: ${said}`,
  ].join(' ')
  const doubt =
    caller.looksOnce &&
    cases.every(({ mayBeOver }) => mayBeOver) &&
    ({ severity: 'notice', text: `${text}. It may be over, because the cluster has just changed` } as const)
  return {
    kind: 'clients-refused',
    about,
    names,
    text,
    ...cause,
    ...adviceFor(cases, place, caller),
    ...(full && fullBroker(place)),
    ...doubt,
    ...(cause.cause === undefined && meaningOf(shown.error)),
  }
}

/** For an error that comes without a message. `adviceFor` knows more about permissions, and about the cluster's own errors. */
function meaningOf(error: string): Partial<Problem> | undefined {
  const known = error.endsWith('AUTHORIZATION_FAILED') ? undefined : clientErrorOf(error)
  return known && { cause: known.cause, ...(!isRetriable(error) && say(known.fix)) }
}

function isRetriable(error: string): boolean {
  return error in ERRORS && ERRORS[error as ErrorName].retriable
}

/** The canary does not notice this, because the limits do not apply to nodes. */
function fullBroker(place: Place): Partial<Problem> {
  const way =
    place.kind === 'hosts' ? ". On a node, Kafka's tools still connect: run them as the user kafka" : ''
  return {
    severity: 'critical',
    why: 'no new client can connect there, and a client that loses its connection cannot come back.',
    ...say(`restart the application that leaks connections, or raise the limit${way}`),
  }
}

function adviceFor(cases: readonly LastingRefusal[], place: Place, caller: Caller): Partial<Problem> {
  const { error, user = '' } = cases[0]!
  // Such an error is most often the cluster's, and not the client's.
  if (isRetriable(error)) return logsAt(place)
  if (error === 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    return {
      cause:
        'the producer does not send the batch that the partition expects next, so none of its later ones is stored there.',
      ...say(
        'restart the application, which gives it a new producer, and send the records again that were not acknowledged',
      ),
    }
  if (!error.endsWith('AUTHORIZATION_FAILED'))
    return fix`correct the client, or the setting that the error names. The brokers' log may say more: [[${logsAt(place).command}]]`
  const file = place.kind === 'local' ? 'users.yaml' : 'cluster.yaml'
  const right = cases.find((one) => one.right)?.right
  const question =
    right && [user, right.operation, `${right.type}:${right.name}`].map((word) => shellWord(inLine(word)))
  const access = `npm run provision -- access ${question?.join(' ') ?? '--help'}`
  const denial = cases.map((one) => caller.denialOf?.(one)).find(Boolean)
  if (denial)
    return {
      cause: `an ACL of ${inLine(denial.principal, MAX_NAME_CHARS)} denies it: ${denial.rule}.`,
      ...fix`if that ACL is a mistake, remove it with kafka-acls --remove. To check the permission afterwards: [[${access}]]`,
    }
  const missing = cases.map((one) => caller.missingFor?.(one)).find(Boolean)
  if (missing)
    return {
      cause: `${file} gives ${user} a permission that the cluster lacks: ${missing}.`,
      ...fix`[[npm run provision -- apply]]`,
    }
  return {
    cause: cases[0]!.mayBeOver
      ? 'no ACL allowed this at that time, or an ACL denied it.'
      : 'no ACL allows this, or an ACL denies it.',
    ...(caller.isManaged?.(user)
      ? fix`if ${file} gives this permission, restore it: [[npm run provision -- apply]]. To see which rule decides: [[${access}]]`
      : fix`to see which rule decides, or what ${file} lacks: [[${access}]]`),
  }
}
