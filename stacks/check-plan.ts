/**
 * Runs in the folder of a stack, with the arguments of `terraform apply`. Exits with 1 if that apply would harm the cluster.
 * It prints the further arguments that the apply needs, one on each line.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { execa, ExecaError } from 'execa'
import { INVENTORY_OUTPUT } from '../provision/cluster-file/inventory.ts'
import { ProvisionError } from '../provision/operator/provision-error.ts'
import { foreignTags, keeping, outsideWarnings } from './outside-changes.ts'
import {
  instanceAddress,
  planWarnings,
  refuseDeletions,
  REQUEST_VARIABLE,
  type DeployRequest,
  type Plan,
} from './plan-guard.ts'

const request = JSON.parse(process.env[REQUEST_VARIABLE]!) as DeployRequest
// A plan contains the private host keys. Only this user can enter the folder, and Ctrl+C must not leave it behind.
const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-plan-'))
for (const signal of ['SIGINT', 'SIGHUP', 'SIGTERM']) process.on(signal, () => (process.exitCode = 130))
try {
  // No cluster can run on a stack that has never had an inventory.
  if (INVENTORY_OUTPUT in (JSON.parse(await terraform('output', '-json')) as object)) await check()
  else
    console.error(
      `Terraform's state has no cluster ${path.basename(process.cwd())}, so this deploy creates a new one. ` +
        'If you have changed the name of an existing cluster, undo that: its machines would keep running and cost money.',
    )
} catch (error) {
  if (error instanceof ExecaError) console.error(error.stderr || error.shortMessage)
  else if (error instanceof ProvisionError) console.error(error.message)
  else throw error
  process.exitCode = 1
} finally {
  rmSync(folder, { recursive: true })
}

async function check(): Promise<void> {
  console.error('Checking that the plan deletes nothing that the cluster needs...')
  const replace =
    request.replace === undefined
      ? []
      : [`-replace=${instanceAddress(request.replace, (await terraform('state', 'list')).split('\n'))}`]
  const flags = process.argv.slice(3).filter((flag) => flag !== '-auto-approve')
  const file = path.join(folder, 'plan')
  await terraform('plan', '-input=false', `-out=${file}`, ...flags, ...replace)
  const plan = JSON.parse(await terraform('show', '-json', file)) as Plan
  refuseDeletions(plan, request)
  const tags = foreignTags(plan)
  if (tags.length > 0) console.error(`Keeping the tags that others have added: ${JSON.stringify(tags)}`)
  for (const warning of [...planWarnings(plan), ...outsideWarnings(plan)])
    console.error(`Warning: ${warning}`)
  console.log([...replace, ...(tags.length === 0 ? [] : [keeping(tags)])].join('\n'))
}

async function terraform(...words: readonly string[]): Promise<string> {
  const env = { TF_CLI_ARGS_plan: (process.env['TF_CLI_ARGS_apply'] ?? '').replace(/--?auto-approve\S*/, '') }
  return (await execa(process.env['BROKERKIT_TERRAFORM']!, words, { env })).stdout
}
