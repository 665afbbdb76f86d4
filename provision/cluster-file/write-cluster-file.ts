/**
 * Writes a first cluster.yaml. Outside the checkout, it also copies the schema there, because the file's first line refers to
 * it.
 */
import { copyFile, writeFile } from 'node:fs/promises'
import net from 'node:net'
import path from 'node:path'

import { asTyped } from '../../common/runtime/as-typed.ts'
import { ClusterFileError, parseClusterFile } from './cluster-file.ts'
import { publicAddresses } from './public-address.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import { clusterFileText, type Machine, type Machines, type Size } from './cluster-file-text.ts'

const SCHEMA = path.resolve(import.meta.dirname, '../cluster-file.schema.json')
const CHECKOUT = path.resolve(import.meta.dirname, '../..')

/** The options of the command line. */
export interface Answers {
  readonly name?: string
  /** "10.0.1.11,10.0.1.12,10.0.1.13" */
  readonly nodes?: string
  /** The AWS region. */
  readonly aws?: string
  readonly sshFrom?: string
  readonly sessionManager?: boolean
  readonly sshUser?: string
  readonly sshKey?: string
  readonly size?: Size
}

export interface WriteContext {
  /** The file to write. It must not exist yet. */
  readonly file: string
  /** Returns the address of a host name. */
  readonly resolve: (name: string) => Promise<string>
}

export interface Written {
  readonly file: string
  readonly name: string
  /** The next commands or files, each with what it is for. */
  readonly next: readonly (readonly [string, string])[]
}

/** Throws UsageError, or ProvisionError if nothing could be written. */
export async function writeClusterFile(answers: Answers, { file, resolve }: WriteContext): Promise<Written> {
  const machines = await machinesOf(answers, resolve)
  const absolute = path.resolve(file)
  const inCheckout = absolute.startsWith(CHECKOUT + path.sep)
  const schema = inCheckout ? path.relative(path.dirname(absolute), SCHEMA) : path.basename(SCHEMA)
  const { name = 'demo', sshKey, size } = answers
  const text = clusterFileText({
    name,
    machines,
    size,
    schema: schema.startsWith('.') ? schema : `./${schema}`,
    ...(sshKey !== undefined && { identityFile: sshKey }),
  })
  assertGood(text, absolute)
  await writeFile(absolute, asTyped(text), { flag: 'wx', flush: true }).catch(
    (error: NodeJS.ErrnoException) => {
      throw new ProvisionError(
        error.code === 'EEXIST'
          ? `${file} exists, and init overwrites nothing: edit it, or name another file with --cluster`
          : `${file} cannot be written: ${error.message}`,
      )
    },
  )
  if (!inCheckout) await copyFile(SCHEMA, path.join(path.dirname(absolute), schema))
  return { file, name, next: nextSteps(machines, file) }
}

async function machinesOf(
  { nodes, aws, sshFrom, sessionManager, sshUser }: Answers,
  resolve: WriteContext['resolve'],
): Promise<Machines> {
  if (nodes !== undefined && aws !== undefined) {
    throw new UsageError('--nodes names machines that exist, and --aws creates new ones: choose one')
  }
  if (aws !== undefined) {
    if (sshUser !== undefined)
      throw new UsageError('--ssh-user is for machines that exist: leave it out with --aws')
    return {
      kind: 'aws',
      region: aws,
      ...(sshFrom !== undefined && { sshFrom }),
      ...(sessionManager && { sessionManager }),
    }
  }
  if (nodes === undefined) throw new UsageError('choose the machines: --nodes, or --aws')
  if (sshFrom !== undefined)
    throw new UsageError('--ssh-from is for machines on AWS: leave it out with --nodes')
  if (sessionManager)
    throw new UsageError('--session-manager is for machines on AWS: leave it out with --nodes')
  const names = nodes.split(',').map((node) => node.trim())
  if (names.includes(''))
    throw new UsageError(
      '--nodes: an address is missing next to a comma; leave out the spaces, or put the list in quotes',
    )
  return {
    kind: 'existing',
    nodes: await Promise.all(names.map((node) => machineOf(node, resolve))),
    ...(sshUser !== undefined && { sshUser }),
  }
}

/** If a machine was given by its name, its clients use that name, too. */
async function machineOf(node: string, resolve: WriteContext['resolve']): Promise<Machine> {
  if (net.isIP(node) !== 0) return { address: node }
  const address = await resolve(node).catch((error: unknown) => {
    throw new ProvisionError(
      `--nodes: ${node} is not an IP address, and does not resolve to one (${(error as Error).message}); nothing was written`,
    )
  })
  return node.includes('.') ? { address, hostName: node } : { address }
}

function assertGood(text: string, file: string): void {
  try {
    parseClusterFile(text, file)
  } catch (error) {
    if (!(error instanceof ClusterFileError)) throw error
    const said = error.mistakes.map(({ message }) => `  ${message}`)
    throw new ProvisionError(
      `That would not be a valid cluster.yaml, so nothing was written:\n${said.join('\n')}`,
    )
  }
}

function nextSteps(machines: Machines, file: string): Written['next'] {
  const other = file === 'cluster.yaml' ? '' : ` -- --cluster ${file}`
  const provision = [`npm run provision${other}`, 'installs the cluster on the machines'] as const
  if (machines.kind === 'existing') {
    const plan = `npm run provision -- plan${other.replace(' --', '')}`
    const open = machines.nodes.flatMap(publicAddresses)
    const firewall = [
      file,
      `the whole internet may reach ${open.join(', ')}: let a firewall admit only your own clients, then set accept: [public]`,
    ] as const
    return [
      ...(open.length === 0 ? [] : [firewall]),
      [plan, 'checks the machines and shows what it would do'],
      provision,
    ]
  }
  const region = [file, 'lists the optional settings with their defaults'] as const
  const range = [
    file,
    'put your own address range into aws.sshFrom: so far nobody outside of the VPC gets in',
  ] as const
  const deploy = `${file === 'cluster.yaml' ? '' : `CLUSTER_FILE=${file} `}npm run deploy`
  return [
    machines.sshFrom === undefined && !machines.sessionManager ? range : region,
    ...(machines.sessionManager
      ? [['docs/company-accounts.md', 'says what Session Manager needs on this machine'] as const]
      : []),
    [deploy, 'creates the machines, once you approve its plan'],
    provision,
  ]
}
