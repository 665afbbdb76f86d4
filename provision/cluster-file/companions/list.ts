/** Lists the companions, and answers what a cluster.yaml wants of all of them together. */
import type { Checked } from '../cluster-file.ts'
import { CONNECT } from '../connectors.ts'
import { CONSOLE, addedMetricsPort, holderOfPort } from '../console.ts'
import type { Companion, Described, Port, Report } from './companion.ts'
import { MIRROR } from './mirror.ts'
import { SCHEMAS } from './schemas.ts'

/** In the order in which they start and stop. The console is first, because it reports on the others. */
const LIST = [CONSOLE, SCHEMAS, CONNECT, MIRROR] as const

export type CompanionName = (typeof LIST)[number]['name']
type PartOf<One> = One extends { readonly secrets?: infer Parts } ? keyof Parts : never
export type SecretPart = PartOf<(typeof LIST)[number]>
export type Listed = Companion<object, CompanionName>

export const COMPANIONS: readonly Listed[] = LIST
export const COMPANION_NAMES = COMPANIONS.map(({ name }) => name)
export const SECRET_KINDS = Object.assign({}, ...COMPANIONS.map(({ secrets }) => secrets)) as Readonly<
  Record<SecretPart, string>
>

export function companionNamed(name: string): Listed | undefined {
  return COMPANIONS.find((one) => one.name === name)
}

/** The companion that logs in as this Kafka user. */
export function companionOfUser(user: string): Listed | undefined {
  return COMPANIONS.find((one) => one.user === user)
}

export function secretPartsOf({ secrets = {} }: Companion): SecretPart[] {
  return Object.keys(secrets) as SecretPart[]
}

export function desiredIn(file: Described): { readonly companion: Listed; readonly desired: object }[] {
  return COMPANIONS.flatMap((companion) => {
    const desired = companion.desired(file)
    return desired === undefined ? [] : [{ companion, desired }]
  })
}

export interface CompanionPort extends Port {
  readonly companion: Listed
}

export function companionPorts(file: Described): CompanionPort[] {
  return desiredIn(file).flatMap(({ companion, desired }) =>
    companion.ports(desired, file).map((port) => ({ ...port, companion })),
  )
}

export function checkCompanions(file: Checked, report: Report): void {
  for (const companion of COMPANIONS) {
    const { user, title, isDefault } = companion
    companion.check?.(file, report)
    // An older file may have a user with the name of a newer service.
    if ((isDefault ?? companion.desired(file)) && Object.hasOwn(file.users ?? {}, user))
      report(['users', user], `${title} logs in with this name; choose another`)
  }
  const taken = new Map([[addedMetricsPort(file), "the brokers' metrics"]])
  for (const { port, use, key } of companionPorts(file)) {
    const holder = taken.get(port) ?? holderOfPort(file, port)
    if (holder === undefined) taken.set(port, use)
    else if (key !== undefined) report(key, `${port} is for ${holder}; choose another port`)
  }
}
