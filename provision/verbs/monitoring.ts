/** `monitoring` writes the files with which Prometheus and Grafana watch the cluster. */
import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'

import { Option } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { formatTable } from '../operator/table.ts'
import { verb } from './verb.ts'

const DEFAULT_FOLDER = 'monitoring'

export const monitoring = verb<{ readonly output?: string }>({
  name: 'monitoring',
  summary: 'write files for Prometheus and Grafana',
  description:
    "Writes Prometheus' settings with a target for each broker and console, its alerting rules, and a dashboard for Grafana. " +
    'Replaces these three files if they exist. cluster.yaml must have the key monitoring. Changes nothing on the hosts.',
  options: [new Option('--output <folder>', `where to write the files (default: ${DEFAULT_FOLDER})`)],
  async hosts({ target }, { output = DEFAULT_FOLDER }) {
    const { FILES, monitoringFiles } = await import('../monitoring/files.ts')
    const { scrapedNodes } = await import('../monitoring/targets.ts')
    const { cluster, nodes } = await scrapedNodes(target)
    const files = await monitoringFiles(cluster, nodes)
    try {
      await mkdir(output, { recursive: true })
      for (const [name, text] of files) await writeFile(path.join(output, name), text)
    } catch (error) {
      throw new ProvisionError(
        `cannot write into ${output}: ${(error as Error).message}. Choose another folder with --output`,
      )
    }
    const file = (name: string): string => path.join(output, name)
    const uses = formatTable([
      [`  ${file(FILES.scrape)}`, 'start Prometheus with it, or copy its jobs into your settings'],
      [`  ${file(FILES.rules)}`, "list it in Prometheus' rule_files"],
      [`  ${file(FILES.dashboard)}`, 'in Grafana: Dashboards, New, Import'],
    ])
    return {
      exitCode: EXIT_CODES.done,
      text: `Wrote:\n${uses}\n\nThe brokers serve their metrics once the key monitoring is applied: npm run provision`,
      json: { ok: true, files: [...files.keys()].map(file), nodes },
    }
  },
  local: { instead: 'set metrics.listener in the settings of each broker, as docs/monitoring.md shows' },
})
