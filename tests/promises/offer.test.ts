/**
 * Today's release still offers what earlier releases offered: verbs, options, exit codes, JSON fields, settings, metrics, APIs.
 */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { lostIn, lostOutcomes } from './offer/compare.ts'
import { type Offer, offerOfThis } from './offer/offer.ts'
import { FOLDER, RELEASES } from './stored/samples.ts'

const TIMEOUT_MS = 300_000
/** Intended differences, each with the reason why users lose nothing. */
const ON_PURPOSE: Readonly<Record<string, string>> = {
  'clusterFile > ssh.user > default':
    'what ~/.ssh/config says comes first; without that it is ubuntu, as before',
  'clusterFile > kafkaUser.sudo > default':
    'hosts keep what they were given; the user kafka of a new one has no password, and needs one',
  'settings > broker > socket.listen.backlog.size > default':
    'more clients can connect at once, without a second try',
  'clusterFile > ssh.port > default': 'what ~/.ssh/config says comes first; without that it is 22, as before',
}

test.each(RELEASES)(
  "today's release still offers everything that release %s offered",
  async (release) => {
    const { json, ...before } = JSON.parse(
      readFileSync(path.join(FOLDER, release, 'offer.json'), 'utf8'),
    ) as Offer
    const { json: jsonNow, ...now } = await offerOfThis()
    const lost = [
      ...lostIn(before, now),
      ...Object.entries(json).flatMap(([verb, outcomes]) =>
        lostOutcomes(outcomes, jsonNow[verb] ?? [], `${verb} --json`),
      ),
    ]
    expect(lost.filter((line) => ON_PURPOSE[line.split(': ')[0]!] === undefined)).toEqual([])
  },
  TIMEOUT_MS,
)
