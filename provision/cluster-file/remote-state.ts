/**
 * Reads the Terraform state of a stack from S3. It runs Terraform itself, which finds credentials as in every deploy.
 * This needs neither the stack's JSON nor a provider. The working folder, .brokerkit/<name>/remote-state, is kept, so
 * only the first call has to initialize it.
 */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import process from 'node:process'
import type { ClusterFile } from './cluster-file.ts'
import { clusterFolder } from './inventory.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { backendOf } from './terraform-state.ts'

const TIMEOUT_MS = 120_000

/** cdktf reads the same variable. For OpenTofu it is `tofu`. */
export function terraformProgram(environment: NodeJS.ProcessEnv = {}): string {
  return { ...process.env, ...environment }['TERRAFORM_BINARY_NAME'] || 'terraform'
}

export function remoteStateFolder(file: Pick<ClusterFile, 'path' | 'name'>): string {
  return path.join(clusterFolder(file), 'remote-state')
}

/**
 * Returns the output of a Terraform command such as `output -json`. `environment` overrides variables of this process.
 */
export async function askRemoteState(
  file: ClusterFile,
  words: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): Promise<string> {
  const folder = remoteStateFolder(file)
  const backend = JSON.stringify({ terraform: { backend: backendOf(file) } })
  const settings = path.join(folder, 'backend.tf.json')
  const initialized = await readFile(settings, 'utf8').catch(() => undefined)
  if (initialized !== backend) {
    await rm(folder, { recursive: true, force: true })
    await mkdir(folder, { recursive: true, mode: 0o700 })
    // Use another file name until the folder is initialized. So a killed run does not leave a folder that looks
    // complete.
    const unfinished = path.join(folder, 'main.tf.json')
    await writeFile(unfinished, backend)
    await terraform(['init', '-input=false', '-no-color'], folder, environment)
    await writeFile(settings, backend)
    await rm(unfinished)
  }
  return terraform(words, folder, environment)
}

async function terraform(
  words: readonly string[],
  cwd: string,
  environment: NodeJS.ProcessEnv,
): Promise<string> {
  const program = terraformProgram(environment)
  const { execa } = await import('execa')
  const result = await execa(program, [...words], {
    cwd,
    reject: false,
    timeout: TIMEOUT_MS,
    env: { CHECKPOINT_DISABLE: '1', TF_IN_AUTOMATION: '1', ...environment },
  })
  if (!result.failed) return result.stdout
  if (result.code === 'ENOENT') {
    throw new ProvisionError(
      `${program} is not on the path. It is needed to read the state of the machines in S3 (aws.state). Install it: https://developer.hashicorp.com/terraform/install`,
    )
  }
  throw new ProvisionError(
    `terraform ${words[0]} could not reach the state of the machines (aws.state):\n${result.stderr.trim() || result.shortMessage}`,
  )
}
