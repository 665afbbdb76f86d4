/** Finds out where each secret has copies, and which secrets could be lost. Needs no key, and writes nothing. */
import path from 'node:path'

import { isUncommitted } from '../cluster-file/git.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { readFolder } from './folder.ts'
import { AUTHORITY, fingerprintOf, kindOf, USERS_AUTHORITY, type Kind } from './kinds.ts'
import { hasKey, joinedTeam, namesOf, type Person, type Team } from './label.ts'
import { hasReplaced, type Version } from './merge.ts'
import { readSealed, removedEarlier, secretsFileOf } from './secrets-file.ts'
import { fix, type Fix, run, say } from '../../diagnosis/steps.ts'

/** `older`: the other place has replaced this copy. `other`: the two copies differ, and neither has replaced the other. */
export type Copy = 'yes' | 'no' | 'older' | 'other'

export interface SecretCopies {
  readonly name: string
  readonly kind: Kind
  readonly inFile: Copy
  readonly inFolder: Copy
  /** What the copies have: the SHA-256 of an authority's certificate, or the versions of a master key. */
  readonly fingerprints: readonly string[]
}

export interface Copies extends Team {
  readonly file: string
  readonly folder: string
  readonly state: 'missing' | 'conflict' | 'uncommitted' | 'kept'
  readonly secrets: readonly SecretCopies[]
  /** People who were removed, and can open this copy of the file all the same. */
  readonly returned: readonly Person[]
}

/** What the cluster uses, according to its hosts. */
export interface InUse {
  /** The SHA-256 of the first certificate in each host's file of authorities. */
  readonly authorities: readonly string[]
  readonly usersAuthorities: readonly string[]
  /** The names of the key files that topics use. */
  readonly masterKeys: readonly string[]
  /** The versions of master keys that wrap data keys. */
  readonly wrapping?: readonly { readonly master: string; readonly masterVersion: string }[]
}

export interface Risk extends Fix {
  readonly kind: 'secret-in-one-place' | 'secret-missing' | 'secrets-file-unusable'
  readonly problem: string
  readonly cause: string
  readonly why: string
}

/** Throws ProvisionError if the file is damaged. */
export async function copiesOf(folder: string): Promise<Copies> {
  const file = secretsFileOf(folder)
  const [sides, here] = await Promise.all([readSealed(folder), readFolder(folder)])
  const sealed = new Map(sides.toReversed().flatMap(({ label }) => Object.entries(label.secrets)))
  const names = new Set([...sealed.keys(), ...here.secrets.keys()])
  const secrets = [...names].toSorted().map((name): SecretCopies => {
    const [inFile, inFolder] = [sealed.get(name), here.secrets.get(name)]
    const fingerprints = [inFile?.fingerprint, inFolder && fingerprintOf(name, inFolder.text)]
    return {
      name,
      kind: kindOf(name)!,
      inFile: copyOf(inFile, inFolder),
      inFolder: copyOf(inFolder, inFile),
      fingerprints: [...new Set(fingerprints.flatMap((one) => one?.split(' ') ?? []))],
    }
  })
  const state =
    sides.length === 1
      ? (await isUncommitted(file))
        ? 'uncommitted'
        : 'kept'
      : sides.length === 0
        ? 'missing'
        : 'conflict'
  const removed = [...(here.synced?.removed ?? []), ...(await removedEarlier(folder))]
  const team = joinedTeam([...sides.map(({ label }) => label), { people: [], removed }])
  const returned = team.removed.filter(({ publicKey }) =>
    sides.some(({ label }) => hasKey(label.people, publicKey)),
  )
  return { file, folder, state, ...team, secrets, returned }
}

/** For `doctor`. */
export async function risksOf(folder: string, inUse: InUse): Promise<Risk[]> {
  try {
    const copies = await copiesOf(folder)
    return [...missing(copies, inUse), ...inOnePlace(copies)]
  } catch (error) {
    if (!(error instanceof ProvisionError)) throw error
    return [unusable(error.message, run('npm run provision -- secrets list'))]
  }
}

export function inOnePlace({ file, folder, state, people, secrets, returned }: Copies): Risk[] {
  const name = path.basename(file)
  if (state === 'conflict')
    return [unusable(`${name} has a conflict from git`, run('npm run provision -- secrets sync'))]
  if (returned.length > 0) {
    const problem = `${namesOf(returned)} was removed, but can open this ${name}`
    const [cause, why] = [
      'an older copy of the file has come back.',
      'a removed key must not get new secrets.',
    ]
    return [
      { kind: 'secrets-file-unusable', problem, cause, why, ...run('npm run provision -- secrets sync') },
    ]
  }
  const risk = (problem: string, cause: string, advice: Fix): Risk[] => {
    const why = 'a lost CA means new settings for every client. A lost key can make records unreadable.'
    return [{ kind: 'secret-in-one-place', problem, cause, why, ...advice }]
  }
  const alone = secrets.filter(({ inFile }) => inFile !== 'yes').map((secret) => secret.name)
  const only = `only this machine keeps ${alone.filter((one) => !one.endsWith('.pub')).join(', ')} (in ${folder})`
  if (state === 'missing') {
    return alone.length === 0
      ? []
      : risk(only, 'the cluster has no secrets file.', run('npm run provision -- secrets add YOUR-NAME'))
  }
  return [
    ...(alone.length === 0
      ? []
      : risk(only, `${name} does not have them yet.`, run('npm run provision -- secrets sync'))),
    ...(state === 'uncommitted'
      ? risk(
          `only this machine has the latest ${name}`,
          'it is not committed, or git ignores it.',
          say(`commit and push ${file}`),
        )
      : []),
    ...(people.length === 1
      ? risk(
          `only the key of ${people[0]!.name} opens ${name}`,
          'no other person, job or spare key was added.',
          run('npm run provision -- secrets add NAME PUBLIC-KEY'),
        )
      : []),
  ]
}

function missing({ file, folder, secrets }: Copies, inUse: InUse): Risk[] {
  const kept = new Map(secrets.map((one) => [one.name, one]))
  const lacks = (name: string, used: readonly string[]): boolean =>
    used.length > 0 && !used.some((fingerprint) => kept.get(name)?.fingerprints.includes(fingerprint))
  const lacksVersion = (name: string): boolean =>
    (inUse.wrapping ?? []).some(
      ({ master, masterVersion }) => master === name && lacks(`master-keys/${name}.key`, [masterVersion]),
    )
  const risk = (what: string, why: string, verb: string): Risk => ({
    kind: 'secret-missing',
    problem: `${what} is neither in ${folder} nor in ${path.basename(file)}`,
    cause: 'another machine has made it, or it is lost.',
    why,
    ...fix`on the machine that has it: [[npm run provision -- secrets add YOUR-NAME]], and push. If it is lost: [[npm run provision -- ${verb}]]`,
  })
  return [
    ...(lacks(AUTHORITY, inUse.authorities)
      ? [
          risk(
            "the key of the cluster's CA",
            'without it, no node can be added or replaced.',
            'rotate-certs --new-ca',
          ),
        ]
      : []),
    ...(lacks(USERS_AUTHORITY, inUse.usersAuthorities)
      ? [
          risk(
            "the key of the users' CA",
            'without it, no user gets a certificate.',
            'rotate-certs --new-users-ca',
          ),
        ]
      : []),
    ...inUse.masterKeys
      .filter((name) => !kept.has(`master-keys/${name}.key`) || lacksVersion(name))
      .map((name) =>
        risk(
          `${kept.has(`master-keys/${name}.key`) ? 'the latest version of ' : ''}the master key ${name}`,
          'if the hosts lose it, nobody can read its topics.',
          `master-key ${name}`,
        ),
      ),
  ]
}

function unusable(problem: string, advice: Fix): Risk {
  const [cause, why] = [
    'a merge, an editor or a disk has changed it.',
    'a fresh clone may get no secrets from it.',
  ]
  return { kind: 'secrets-file-unusable', problem, cause, why, ...advice }
}

function copyOf(one: Version | undefined, other: Version | undefined): Copy {
  if (one === undefined) return 'no'
  if (other === undefined || one.digest === other.digest || hasReplaced(one, other)) return 'yes'
  return hasReplaced(other, one) ? 'older' : 'other'
}
