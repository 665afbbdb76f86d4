/**
 * Runs the examples of the last release's manuals with its libraries and with today's, and compares what the applications achieve.
 * If a difference is intended, explain it in CHANGELOG.md, and add it to behaviour/differences.ts.
 */
import { readFileSync } from 'node:fs'

import { Cluster } from '../../client/api.ts'
import { QUICK_GROUPS } from '../client/consumer/scene.ts'
import { LAST_RELEASE, unpackFormerRelease, versionOfRelease } from '../support/former-release.ts'
import { useRegistry } from '../support/registry.ts'
import { slowTest } from '../support/slow-test.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { clientScenarios } from './behaviour/client.ts'
import { DIFFERENCES } from './behaviour/differences.ts'
import type { Edit } from './behaviour/manuals.ts'
import { schemasScenarios, testingScenarios } from './behaviour/other-libraries.ts'
import { streamsScenarios } from './behaviour/streams.ts'
import { type Result, ROOT, type Scenarios, Trial } from './behaviour/trial.ts'

const TIMEOUT_MS = 300_000
const newPath = tempFolder()
const released = newPath('release')
unpackFormerRelease(released, LAST_RELEASE)
const server = useRegistry({ overrides: QUICK_GROUPS })
const accepted = DIFFERENCES[LAST_RELEASE] ?? {}
const [scenarios, slowScenarios] = [scenariosOf(released), testingScenarios(released)]

function scenariosOf(folder: string): Scenarios {
  return { ...streamsScenarios(folder), ...clientScenarios(folder), ...schemasScenarios(folder) }
}

async function resultOf(
  scenario: Scenarios[string],
  brokerkit: string,
  edits: readonly Edit[] = [],
): Promise<Result> {
  const cluster = new Cluster({ bootstrap: server.broker.address })
  const trial = new Trial(newPath('app'), brokerkit, cluster, server.url)
  trial.edits = edits
  try {
    return await scenario(trial)
  } catch (cause) {
    throw new Error(`The scenario has failed with the libraries of ${brokerkit}.\n${trial.stderr}`, { cause })
  } finally {
    await trial.close().finally(() => cluster.close())
  }
}

async function compare(name: string, scenario: Scenarios[string]): Promise<void> {
  const { was, is, stop } = accepted[name] ?? {}
  const [former, today, failure = ''] = await Promise.all([
    resultOf(scenario, released),
    resultOf(scenario, ROOT, stop?.edits),
    stop && resultOf(scenario, ROOT).then(() => 'It has not stopped.', String),
  ])
  expect(failure).toContain(stop?.words ?? '')
  expect(former).toEqual({ ...former, ...was })
  expect(today).toEqual({ ...former, ...is })
}

for (const [name, scenario] of Object.entries(scenarios)) {
  // The joins mostly wait, so they share their time.
  const declare = name.startsWith('join') ? test.concurrent : test
  declare(name, () => compare(name, scenario), TIMEOUT_MS)
}
for (const [name, scenario] of Object.entries(slowScenarios))
  slowTest(name, () => compare(name, scenario), TIMEOUT_MS)

test('the changelog explains each accepted difference', () => {
  const version = versionOfRelease(LAST_RELEASE)
  const [news, older] = readFileSync(`${ROOT}/CHANGELOG.md`, 'utf8').split(`\n## ${version} `)
  expect(older).toBeDefined()
  for (const [name, { sentence }] of Object.entries(accepted)) {
    expect(Object.keys({ ...scenarios, ...slowScenarios })).toContain(name)
    expect(news!.replaceAll(/\s+/g, ' ')).toContain(sentence)
  }
})

test("the scenarios also fit today's manuals, which the next release will have", () => {
  expect(() => [scenariosOf(ROOT), testingScenarios(ROOT)]).not.toThrow()
})
