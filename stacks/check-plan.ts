/**
 * Runs in the folder of a stack, with the arguments of `terraform apply`. Exits with 1 if that apply would harm the cluster.
 * It prints the further arguments that the apply needs, one on each line.
 *
 * For `--plan`, it has the arguments of `terraform plan`, and prints the plan and what a deploy would say about it.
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
// cdktf diff would leave its plan in cdktf.out, with `-out plan`.
const flags = process.argv
  .slice(3)
  .filter((flag, index, all) => flag !== '-auto-approve' && flag !== '-out' && all[index - 1] !== '-out')
// A plan contains the private host keys. Only this user can enter the folder, and Ctrl+C must not leave it behind.
const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-plan-'))
const file = path.join(folder, 'plan')
// cdktf shows each line of a plan's stderr as an error.
const tell = request.plan ? console.log : console.error
for (const signal of ['SIGINT', 'SIGHUP', 'SIGTERM']) process.on(signal, () => (process.exitCode = 130))
try {
  // No cluster can run on a stack that has never had an inventory.
  const isDeployed = INVENTORY_OUTPUT in (JSON.parse(await terraform('output', '-json')) as object)
  if (!isDeployed)
    tell(
      `Terraform's state has no cluster ${path.basename(process.cwd())}, so this deploy creates a new one. ` +
        'If you have changed the name of an existing cluster, undo that: its machines would keep running and cost money.',
    )
  if (request.plan) await preview(isDeployed)
  else if (isDeployed) await check()
} catch (error) {
  // If Terraform itself refuses a plan, it still prints the changes that it has found.
  if (error instanceof ExecaError && request.plan) console.log(error.stdout)
  if (error instanceof ExecaError) console.error(error.stderr || error.shortMessage)
  else if (error instanceof ProvisionError) console.error(error.message)
  else throw error
  process.exitCode = 1
} finally {
  rmSync(folder, { recursive: true })
}

async function check(): Promise<void> {
  tell('Checking that the plan deletes nothing that the cluster needs...')
  const { plan, more } = await examine()
  refuseDeletions(plan, request)
  warnOf(plan)
  console.log(more.join('\n'))
}

async function preview(isDeployed: boolean): Promise<void> {
  tell('Making the plan...')
  if (isDeployed) {
    const { plan, text, more } = await examine()
    tell(foreignTags(plan).length === 0 ? text : await makePlan(more))
    warnOf(plan)
    try {
      refuseDeletions(plan, request)
    } catch (error) {
      if (!(error instanceof ProvisionError)) throw error
      tell(`\nnpm run deploy would refuse this plan, and say:\n${error.message}`)
    }
  } else tell(await makePlan([]))
  tell('\nThis was only a preview. Nothing was changed.')
}

/** `more` has the further arguments for the apply. */
async function examine(): Promise<{ plan: Plan; text: string; more: string[] }> {
  const replace =
    request.replace === undefined
      ? []
      : [`-replace=${instanceAddress(request.replace, (await terraform('state', 'list')).split('\n'))}`]
  const text = await makePlan(replace)
  const plan = JSON.parse(await terraform('show', '-json', file)) as Plan
  const tags = foreignTags(plan)
  return { plan, text, more: tags.length === 0 ? replace : [...replace, keeping(tags)] }
}

/** Returns Terraform's text, without its last lines on how to apply the file. */
async function makePlan(more: readonly string[]): Promise<string> {
  const text = await terraform('plan', '-input=false', `-out=${file}`, ...flags, ...more)
  return text.replace(/\n[^\n]*─{10}[^\n]*\n+Saved the plan to:[^]*/, '')
}

function warnOf(plan: Plan): void {
  const tags = foreignTags(plan)
  if (tags.length > 0) tell(`Keeping the tags that others have added: ${JSON.stringify(tags)}`)
  for (const warning of [...planWarnings(plan), ...outsideWarnings(plan)]) tell(`Warning: ${warning}`)
}

async function terraform(...words: readonly string[]): Promise<string> {
  const env = { TF_CLI_ARGS_plan: (process.env['TF_CLI_ARGS_apply'] ?? '').replace(/--?auto-approve\S*/, '') }
  return (await execa(process.env['BROKERKIT_TERRAFORM']!, words, { env })).stdout
}
