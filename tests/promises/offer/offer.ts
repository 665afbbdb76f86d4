/** Everything that this release offers to people and programs, as data to compare with another release. */
import { METRICS, type MetricRow } from '../../../common/runtime/metric-table.ts'
import { servedApis } from '../../../broker/handlers/registry.ts'
import { EXIT_CODES } from '../../../provision/operator/outcome.ts'
import { BROKER_UNIT } from '../../../provision/commands/host-layout.ts'
import { entryJson } from '../../../provision/watch/log-text.ts'
import { PROBLEM_KINDS } from '../../../diagnosis/known-problems.ts'
import { offeredScripts, offeredUnits, offeredVerbs } from './command-lines.ts'
import { jsonFieldsOf } from './json-fields.ts'
import { offeredLibrary } from './libraries.ts'
import { offeredCommands } from './package.ts'
import { offeredClusterFile, offeredSettings } from './settings.ts'
import { withSources } from './sources.ts'
import { offeredTools } from './tools.ts'

export type Offer = Awaited<ReturnType<typeof offerOfThis>>

export async function offerOfThis() {
  const verbs = offeredVerbs()
  const { json, ...exported } = withSources((project) => ({
    json: jsonFieldsOf(project, Object.keys(verbs)),
    client: offeredLibrary(project, 'client'),
    connect: offeredLibrary(project, 'connect'),
    schemas: offeredLibrary(project, 'schemas'),
    streams: offeredLibrary(project, 'streams'),
    testing: offeredLibrary(project, 'testing'),
  }))
  return {
    scripts: await offeredScripts(),
    verbs,
    units: offeredUnits(),
    exitCodes: EXIT_CODES,
    json,
    /** The fields of each line of `logs --json`. */
    logLine: Object.keys(entryJson({ node: 1, unit: BROKER_UNIT, timeMs: 0, text: '{"level":"info"}' })),
    findings: PROBLEM_KINDS,
    clusterFile: offeredClusterFile(),
    settings: offeredSettings(),
    metrics: Object.fromEntries(
      Object.entries(METRICS).map(([name, { type, labels }]: [string, MetricRow]) => [
        name,
        { type, labels },
      ]),
    ),
    apis: Object.fromEntries(
      servedApis().map(({ name, key, minVersion, maxVersion }) => [
        name,
        { key, min: minVersion, max: maxVersion },
      ]),
    ),
    package: { bin: offeredCommands().join(' '), tools: await offeredTools(), ...exported },
  }
}
