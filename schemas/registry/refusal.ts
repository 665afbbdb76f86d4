/** The errors of the REST API, with Confluent's codes. The first three digits of a code are the status. */

const CODES = {
  badRequest: 400,
  noLogin: 401,
  forbidden: 40301,
  noPath: 404,
  noSubject: 40401,
  noVersion: 40402,
  noSchema: 40403,
  subjectSoftDeleted: 40404,
  subjectNotSoftDeleted: 40405,
  versionSoftDeleted: 40406,
  versionNotSoftDeleted: 40407,
  noConfig: 40408,
  noMode: 40409,
  wrongMethod: 405,
  incompatible: 409,
  bodyTooLarge: 413,
  invalidRequest: 422,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidLevel: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenced: 42206,
  otherId: 42207,
  invalidSubject: 42208,
  schemaTooLarge: 42209,
  store: 50001,
  timeout: 50002,
  unavailable: 503,
} as const

export type RefusalKind = keyof typeof CODES

export class Refusal extends Error {
  readonly kind: RefusalKind

  constructor(kind: RefusalKind, message: string) {
    super(message)
    this.kind = kind
  }

  get code(): number {
    return CODES[this.kind]
  }

  get status(): number {
    return Number(String(this.code).slice(0, 3))
  }
}

const SHOWN_CHARACTERS = 100

/** Quotes a caller's value for a message. */
export function shown(value: unknown): string {
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'a list' : 'an object'
  const text = JSON.stringify(value) ?? 'missing'
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text
}

export function isInvalidSchema(error: unknown): error is Refusal {
  return error instanceof Refusal && error.kind === 'invalidSchema'
}
