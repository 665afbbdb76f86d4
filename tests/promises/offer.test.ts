/**
 * Today's release still offers what earlier releases offered: verbs, options, exit codes, JSON fields, settings, metrics, APIs,
 * commands, tools and imports.
 */
import { lostIn, lostOutcomes, lostWords } from './offer/compare.ts'
import { offeredImports } from './offer/imports.ts'
import { type Offer, offerOfThis } from './offer/offer.ts'
import { withSources } from './offer/sources.ts'
import { offerOf, RELEASES } from './stored/samples.ts'

const TIMEOUT_MS = 300_000
const ONLY_LISTS = 'it limits only a list, and releases took a mapping'
/** Intended differences from a release, each with the reason why users lose nothing. */
const ON_PURPOSE: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  all: {
    'clusterFile > oauth > minItems': ONLY_LISTS,
    'clusterFile > oauth > maxItems': ONLY_LISTS,
    'clusterFile > environments.*.oauth > minItems': ONLY_LISTS,
    'clusterFile > environments.*.oauth > maxItems': ONLY_LISTS,
    'clusterFile > aws.region > pattern': 'it also admits a longer prefix, as in eusc-de-east-1',
    'clusterFile > aws.state.region > pattern': 'it also admits a longer prefix, as in eusc-de-east-1',
  },
  '5d4c42a': {
    'clusterFile > ssh.user > default':
      'what ~/.ssh/config says comes first; without that it is ubuntu, as before',
    'clusterFile > kafkaUser.sudo > default':
      'hosts keep what they were given; the user kafka of a new one has no password, and needs one',
    'settings > broker > socket.listen.backlog.size > default':
      'more clients can connect at once, without a second try',
    'clusterFile > ssh.port > default':
      'what ~/.ssh/config says comes first; without that it is 22, as before',
  },
}

let today: Offer

beforeAll(async () => {
  const importPaths = RELEASES.flatMap((release) => Object.keys(offerOf(release).package?.imports ?? {}))
  today = await offerOfThis([...new Set(importPaths)])
}, TIMEOUT_MS)

test.each(RELEASES)("today's release still offers everything that release %s offered", (release) => {
  const { json, package: packaged = {}, ...before } = offerOf(release)
  const lost = [
    ...lostIn(before, today),
    ...lostWords(packaged, today.package, 'package'),
    ...Object.entries(json).flatMap(([verb, outcomes]) =>
      lostOutcomes(outcomes, today.json[verb] ?? [], `${verb} --json`),
    ),
  ]
  const reasons = { ...ON_PURPOSE['all'], ...ON_PURPOSE[release] }
  expect(lost.filter((line) => reasons[line.split(': ')[0]!] === undefined)).toEqual([])
})

test('a path offers the names of the file that `exports` maps it to, also of a private file in packaging/', () => {
  const exports = { './moved.ts': './packaging/page.ts', './packaging/*': null, './*': './*' }
  withSources((project) => {
    const names = offeredImports(project, ['packaging/page.ts'])['packaging/page.ts']
    expect(names).toMatch(/\w/)
    expect(offeredImports(project, ['moved.ts', 'packaging/page.ts'], exports)).toEqual({ 'moved.ts': names })
  })
})
