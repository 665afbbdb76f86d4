/** `init` writes a cluster.yaml with comments, for existing machines or for machines to be created. */
import { lookup } from 'node:dns/promises'
import process from 'node:process'

import { type Command, Option } from 'commander'

import type { Size } from '../cluster-file/cluster-file-text.ts'
import { EXIT_CODES } from '../operator/outcome.ts'
import { CLUSTER_FILE } from './target.ts'
import { UsageError } from '../operator/provision-error.ts'
import { formatTable } from '../operator/table.ts'
import type { Verb } from './verb.ts'

interface InitOptions {
  readonly cluster?: string
  readonly name?: string
  readonly nodes?: string
  readonly aws?: string
  readonly sshFrom?: string
  readonly sessionManager?: boolean
  readonly sshUser?: string
  readonly sshKey?: string
  readonly size?: Size
}

/** There is no cluster yet. So this is neither a command for hosts nor one for this machine. */
export const init: Verb = {
  name: 'init',
  register(program, run) {
    program
      .command('init')
      .summary(`write a commented ${CLUSTER_FILE} (--nodes or --aws)`)
      .description(
        `Writes a commented ${CLUSTER_FILE} to start from, or the file that you name with --cluster. ` +
          'Never overwrites a file.\n\n' +
          'Pass --nodes for machines that you have, or --aws to create machines. Asks if you pass neither.',
      )
      .addOption(new Option('--name <name>', 'name of the cluster (default: demo)'))
      .addOption(new Option('--nodes <a,b,c>', 'your machines: addresses, or names that resolve to them'))
      .addOption(new Option('--aws <region>', 'create three machines in this AWS region'))
      .addOption(
        new Option('--ssh-from <range>', 'AWS: address range that may reach port 22, such as 203.0.113.0/24'),
      )
      .addOption(
        new Option(
          '--session-manager',
          'AWS: reach the machines through Session Manager, and close port 22',
        ).conflicts('sshFrom'),
      )
      .addOption(
        new Option(
          '--ssh-user <user>',
          'your machines: user to log in as, who may use sudo (default: as in ~/.ssh/config, or ubuntu)',
        ),
      )
      .addOption(new Option('--ssh-key <file>', 'private key to log in with (default: ~/.ssh/id_ed25519)'))
      .addOption(
        new Option('--size <size>', 'standard: 8 cores and 8 GiB or more; small: 2 cores and 4 GiB').choices([
          'standard',
          'small',
        ]),
      )
      .action(async (_options, command: Command) =>
        run(command, async () => {
          const options = command.optsWithGlobals<InitOptions>()
          const { writeClusterFile } = await import('../cluster-file/write-cluster-file.ts')
          const answers = saysMachines(options) ? options : await asked(options)
          const written = await writeClusterFile(answers, {
            file: options.cluster ?? CLUSTER_FILE,
            resolve: async (name) => (await lookup(name, { family: 4 })).address,
          })
          return {
            exitCode: EXIT_CODES.done,
            text: `Wrote ${written.file}.\n\nNext:\n${formatTable(written.next.map(([what, why]) => [`  ${what}`, why]))}`,
            json: { ok: true, ...written, next: written.next.map(([what]) => what) },
          }
        }),
      )
  },
}

function saysMachines({ nodes, aws }: InitOptions): boolean {
  return nodes !== undefined || aws !== undefined
}

async function asked(options: InitOptions): Promise<InitOptions> {
  if (!process.stdin.isTTY) {
    throw new UsageError(
      'pass the addresses of your machines (--nodes 10.0.1.11,10.0.1.12,10.0.1.13), or an AWS region to create them in (--aws eu-central-1)',
    )
  }
  const { question } = await import('zx')
  const ask = async (text: string): Promise<string | undefined> =>
    (await question(text, { output: process.stderr })).trim() || undefined
  const name = options.name ?? (await ask('Name of the cluster? (demo) '))
  const nodes = await ask(
    'Addresses of your machines, such as 10.0.1.11,10.0.1.12,10.0.1.13 (leave empty to create them on AWS): ',
  )
  const aws =
    nodes === undefined ? ((await ask('In which AWS region? (eu-central-1) ')) ?? 'eu-central-1') : undefined
  const sshFrom =
    aws === undefined || options.sessionManager
      ? undefined
      : (options.sshFrom ?? (await ask('Which address range may use SSH, such as 203.0.113.0/24? ')))
  return {
    ...options,
    ...(name !== undefined && { name }),
    ...(nodes !== undefined && { nodes }),
    ...(aws !== undefined && { aws }),
    ...(sshFrom !== undefined && { sshFrom }),
  }
}
