/** Reads the user and the teams from the claims of a token. Brokers and the console must read them alike. */
import { listed } from '../runtime/words.ts'

export interface Naming {
  /** Comes before each name, so that one issuer cannot name the users and teams of another. */
  readonly prefix: string
  /** Default: `sub`, which also stands in for a token without this claim. */
  readonly userClaim?: string | undefined
  readonly teamsClaim?: string | undefined
}

export interface Names {
  readonly user: string
  /** Sorted. */
  readonly teams: readonly string[]
}

const SHOWN_TEAMS = 20

/** Does not check the token. Returns no claims if it is not a JSON Web Token. */
export function claimsOf(token: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as object) }
  } catch {
    return {}
  }
}

/** Returns the reason if the token names nobody. */
export function namesIn(
  claims: Readonly<Record<string, unknown>>,
  { prefix, userClaim = 'sub', teamsClaim }: Naming,
): Names | string {
  const claim = claims[userClaim] === undefined ? 'sub' : userClaim
  const name = claims[claim]
  if (typeof name !== 'string' || name.trim() === '')
    return `the token has no user name in the claim ${claim}`
  // At many providers, anybody can enter another person's address.
  if (claim === 'email' && String(claims['email_verified']) !== 'true')
    return `the provider has not verified the address ${name} (claim email_verified)`
  const given = teamsClaim === undefined ? [] : [claims[teamsClaim]].flat()
  const teams = given.filter((team) => typeof team === 'string').map((team) => prefix + team)
  return { user: prefix + name, teams: [...new Set(teams)].toSorted() }
}

/** For a person who is refused: what the provider has sent. */
export function claimsText(claims: object, { teams }: Names, { teamsClaim }: Naming): string {
  const found = teams.length === 0 ? 'no team' : `the teams ${listed(teams, SHOWN_TEAMS)}`
  const ofTeams =
    teamsClaim === undefined ? 'teamsClaim is not set' : `The claim ${teamsClaim} gives ${found}`
  return `${ofTeams}. The token has these claims: ${Object.keys(claims).toSorted().join(', ')}`
}
