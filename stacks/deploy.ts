/**
 * `npm run deploy` is `cdktf deploy` with a check of the plan. cdktf gets terraform.sh in the place of Terraform, which runs
 * check-plan.ts before each apply. So all flags of cdktf work. With `--plan`, it is `cdktf diff`.
 */
import path from 'node:path'
import process from 'node:process'
import { Command, InvalidArgumentError } from 'commander'
import { terraformProgram } from '../provision/cluster-file/remote-state.ts'
import { REQUEST_VARIABLE, type DeployRequest } from './plan-guard.ts'

const CDKTF = path.resolve(import.meta.dirname, '../node_modules/cdktf-cli/bundle/bin/cdktf')

const command = new Command('npm run deploy --')
  .description(
    'Creates or changes the machines on AWS. Refuses to delete or replace what a cluster needs, unless you name it.\n' +
      'Also takes the stacks and flags of cdktf deploy, such as --auto-approve: npx cdktf deploy --help',
  )
  .option('--plan', 'show what a deploy would change, and whether it would refuse; change nothing')
  .option(
    '--allow-delete <what>',
    'a node such as demo-2, or dns, clients, addresses, network, firewall, role or cluster; separate several by commas',
    (list, earlier?: string[]) => [...(earlier ?? []), ...list.split(',')],
  )
  .option(
    '--replace <node>',
    'replace the machine of one node, such as demo-2, and keep its data volume',
    (node, earlier?: string) => {
      if (earlier === undefined) return node
      throw new InvalidArgumentError(
        `Replace one machine at a time: finish ${earlier} first (docs/runbooks/aws.md).`,
      )
    },
  )
  .option(
    '--accept-unavailable',
    'replace a machine, or stop it for a new instance type, although another one is down',
  )
  .allowUnknownOption()
  .allowExcessArguments()
  .parse()

if (process.execve === undefined || process.platform === 'win32')
  command.error('npm run deploy needs Linux or macOS. On Windows, run it in WSL.')
const request = command.opts<DeployRequest>()
if (!request.plan && !process.stdin.isTTY && !isApproved(command.args, process.env))
  command.error(
    'npm run deploy has no terminal in which to ask for approval. Nothing was changed.\n' +
      'To see the changes, repeat the command with --plan. To make them without a question, repeat it with --auto-approve.',
  )
process.execve!(
  process.execPath,
  [process.execPath, CDKTF, request.plan ? 'diff' : 'deploy', ...command.args],
  {
    ...process.env,
    CHECKPOINT_DISABLE: '1',
    TERRAFORM_BINARY_NAME: path.join(import.meta.dirname, 'terraform.sh'),
    BROKERKIT_TERRAFORM: terraformProgram(),
    BROKERKIT_NODE_PROGRAM: process.execPath,
    [REQUEST_VARIABLE]: JSON.stringify(request),
  },
)

/** cdktf and Terraform also take the flag from variables. */
function isApproved(flags: readonly string[], variables: NodeJS.ProcessEnv): boolean {
  const { CDKTF_AUTO_APPROVE: ofCdktf = 'false', TF_CLI_ARGS: ofAll, TF_CLI_ARGS_apply: ofApply } = variables
  const words = [...flags, ofAll, ofApply].join(' ')
  return ofCdktf !== 'false' || /(?<![\w-])--?auto-?approve(?![= ]false)/i.test(words)
}
