/** moto's server in the place of AWS. The cdktf command line and Terraform are set up to talk to it. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, readdir, realpath, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { moto, type Moto } from '../setup/moto.ts'
import type { Prerequisite } from '../setup/prerequisite.ts'
import { terraform, type Terraform } from '../setup/terraform.ts'
import { parseXml, type XmlValue } from './xml.ts'

// Commands that run there start the programs in 'stacks/'.
export const ROOT = path.resolve(import.meta.dirname, '../..')
const BIN = path.join(ROOT, 'node_modules/.bin')
const START_TIMEOUT_MS = 120_000
const ANSWER_TIMEOUT_MS = 50_000

type Fields = Readonly<Record<string, string>>
type Answer = Readonly<Record<string, XmlValue>>

export interface Tools {
  readonly moto: Moto
  readonly terraform: Terraform
}

/** Both tools together. */
export const standInTools: Pick<Prerequisite<Tools>, 'name' | 'find'> = {
  name: 'Terraform with moto',
  async find() {
    const foundMoto = await moto.find()
    if (!foundMoto.available) return foundMoto
    const foundTerraform = await terraform.find()
    if (!foundTerraform.available) return foundTerraform
    return { available: true, value: { moto: foundMoto.value, terraform: foundTerraform.value } }
  },
}

export class StandInAws {
  /** The environment in which commands find Terraform and reach this AWS. */
  readonly environment: NodeJS.ProcessEnv
  readonly #url: string
  readonly #server: ChildProcess
  #provider: ChildProcess | undefined

  /** Starts moto on a free port. `folder` gets the settings of Terraform. */
  static async start(tools: Tools, folder: string): Promise<StandInAws> {
    await mkdir(folder, { recursive: true })
    const server = spawn(tools.moto.path, ['-H', '127.0.0.1', '-p', '0'], {
      env: {
        ...process.env,
        MOTO_AMIS_PATH: path.join(ROOT, 'tests/fixtures/moto-amis.json'),
        PYTHONPATH: path.dirname(path.join(ROOT, 'tests/fixtures/moto-like-aws/sitecustomize.py')),
        PYTHONDONTWRITEBYTECODE: '1',
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    try {
      return new StandInAws(server, await addressOf(server), await terraformSettings(tools, folder), tools)
    } catch (error) {
      server.kill('SIGKILL')
      throw error
    }
  }

  constructor(server: ChildProcess, url: string, settingsFile: string, tools: Tools) {
    this.#server = server
    this.#url = url
    this.environment = {
      ...withoutAws(process.env),
      PATH: [BIN, path.dirname(tools.terraform.path), process.env['PATH']].join(path.delimiter),
      CI: 'true',
      CHECKPOINT_DISABLE: '1',
      TF_CLI_CONFIG_FILE: settingsFile,
      TF_IN_AUTOMATION: '1',
      // The provider makes a gigabyte of schema at each start. With this value, Go collects the garbage less
      // often.
      GOGC: '400',
      AWS_ENDPOINT_URL: url,
      AWS_ACCESS_KEY_ID: 'test',
      AWS_SECRET_ACCESS_KEY: 'test',
      AWS_EC2_METADATA_DISABLED: 'true',
      NO_COLOR: '1',
    }
  }

  /** Calls EC2's API. Resolves to the list that a DescribeX action returns in `set`. */
  async ec2(region: string, action: string, set: string): Promise<Readonly<Record<string, XmlValue>>[]> {
    const list = (await this.callEc2(region, action))[set]
    return Array.isArray(list) ? (list as Record<string, XmlValue>[]) : []
  }

  callEc2(region: string, action: string, parameters: Fields = {}): Promise<Answer> {
    const body = new URLSearchParams({ Action: action, Version: '2016-11-15', ...parameters })
    return this.#callXml(`${region}/ec2`, '', body)
  }

  callIam(action: string, parameters: Fields = {}): Promise<Answer> {
    const body = new URLSearchParams({ Action: action, Version: '2010-05-08', ...parameters })
    return this.#callXml('us-east-1/iam', '', body)
  }

  /** A GET, or with `xml` a POST. */
  callRoute53(resource: string, xml?: string): Promise<Answer> {
    return this.#callXml('us-east-1/route53', `/2013-04-01/${resource}`, xml)
  }

  async callKms(region: string, action: string, parameters: object = {}): Promise<unknown> {
    const headers = { 'x-amz-target': `TrentService.${action}`, 'content-type': 'application/x-amz-json-1.1' }
    return JSON.parse((await this.#call(`${region}/kms`, '', JSON.stringify(parameters), headers)) || 'null')
  }

  async #callXml(scope: string, resource: string, body?: string | URLSearchParams): Promise<Answer> {
    const answer = parseXml(await this.#call(scope, resource, body)) as Readonly<Record<string, Answer>>
    return Object.values(answer)[0] ?? {}
  }

  /** `scope` is "region/service". */
  async #call(
    scope: string,
    resource: string,
    body?: string | URLSearchParams,
    headers = {},
  ): Promise<string> {
    const credential = `Credential=test/20260101/${scope}/aws4_request, SignedHeaders=host, Signature=none`
    const response = await fetch(this.#url + resource, {
      ...(body !== undefined && { method: 'POST', body }),
      headers: { ...headers, authorization: `AWS4-HMAC-SHA256 ${credential}` },
      signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS),
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`${scope}${resource} answered ${response.status}: ${text}`)
    return text
  }

  /** Creates a bucket, or an object in one ("bucket/key"). */
  async s3Put(name: string, content = ''): Promise<void> {
    const response = await this.#s3(name, { method: 'PUT', ...(content !== '' && { body: content }) })
    if (!response.ok) throw new Error(`PUT ${name} answered ${response.status}: ${await response.text()}`)
  }

  /** The object's content; undefined when there is none. */
  async s3Get(name: string): Promise<string | undefined> {
    const response = await this.#s3(name, { method: 'GET' })
    return response.ok ? response.text() : undefined
  }

  async s3Delete(name: string): Promise<void> {
    await this.#s3(name, { method: 'DELETE' })
  }

  async #s3(name: string, request: RequestInit): Promise<Response> {
    const credential =
      'Credential=test/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=none'
    return fetch(`${this.#url}/${name}`, {
      ...request,
      headers: { authorization: `AWS4-HMAC-SHA256 ${credential}` },
      signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS),
    })
  }

  /**
   * Starts the provider that Terraform has installed for a stack, and shares it with all later commands.
   * Otherwise each command would start its own provider, and spend seconds on the schema.
   */
  async serveProvider(stackFolder: string): Promise<void> {
    const installed = path.join(stackFolder, '.terraform/providers')
    const files = await readdir(installed, { recursive: true })
    const program = files.find((file) => path.basename(file).startsWith('terraform-provider-aws_'))
    this.#provider = spawn(path.join(installed, program!), ['-debug'], {
      env: this.environment,
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    const [, reattach] = await lineOf(this.#provider, /TF_REATTACH_PROVIDERS='(.*)'/)
    this.environment['TF_REATTACH_PROVIDERS'] = reattach
  }

  async stop(): Promise<void> {
    await Promise.all([end(this.#server), this.#provider && end(this.#provider)])
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const ended = once(child, 'exit')
  child.kill('SIGKILL')
  await ended
}

/** The machine's own Node, if it is not the project's. Otherwise the project's. */
export async function machinesNode(): Promise<string> {
  const modules = path.join(ROOT, 'node_modules')
  for (const folder of (process.env['PATH'] ?? '').split(path.delimiter)) {
    const file = await realpath(path.join(folder, 'node')).catch(() => undefined)
    if (file !== undefined && !file.startsWith(modules)) return file
  }
  return process.execPath
}

/**
 * Runs a command in its own process group, and resolves to its standard output. The error of a command that
 * fails or takes too long has its output. A command that takes too long is killed with its group.
 */
export async function runStep(
  command: readonly string[],
  options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv; readonly timeoutMs: number },
): Promise<string> {
  const child = spawn(command[0]!, command.slice(1), {
    cwd: options.cwd,
    env: options.env,
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  })
  const said = { stdout: '', stderr: '' }
  child.stdout.setEncoding('utf8').on('data', (text: string) => (said.stdout += text))
  child.stderr.setEncoding('utf8').on('data', (text: string) => (said.stderr += text))
  let late = false
  const timer = setTimeout(() => {
    late = true
    process.kill(-child.pid!, 'SIGKILL')
  }, options.timeoutMs)
  try {
    const [code] = (await once(child, 'close')) as [number | null]
    if (code === 0) return said.stdout
    const end = late ? `took longer than ${options.timeoutMs} ms` : `ended with ${code}`
    throw new Error(`${command.join(' ')} ${end}\n${said.stdout.slice(-4000)}\n${said.stderr.slice(-4000)}`)
  } finally {
    clearTimeout(timer)
  }
}

async function addressOf(server: ChildProcess): Promise<string> {
  return (await lineOf(server, /Running on (http:\S+)/))[1]!
}

/** Waits until a program prints a matching text. */
async function lineOf(program: ChildProcess, pattern: RegExp): Promise<RegExpExecArray> {
  return new Promise((resolve, reject) => {
    let said = ''
    const fail = (why: string): void => reject(new Error(`${program.spawnfile} ${why}: ${said}`))
    const timer = setTimeout(fail, START_TIMEOUT_MS, 'did not start')
    const listen = (data: Buffer): void => {
      said += data.toString()
      const match = pattern.exec(said)
      if (match === null) return
      clearTimeout(timer)
      resolve(match)
    }
    program.stdout?.on('data', listen)
    program.stderr?.on('data', listen)
    program.once('error', reject)
    program.once('exit', () => fail('ended'))
  })
}

/**
 * Writes Terraform's own settings to a file in `folder`. The provider comes from the mirror, and nothing
 * comes from the network.
 */
export async function terraformSettings(
  { terraform: { providerMirror } }: Pick<Tools, 'terraform'>,
  folder: string,
): Promise<string> {
  const file = path.join(folder, 'terraformrc')
  await writeFile(
    file,
    `disable_checkpoint = true
provider_installation {
  filesystem_mirror {
    path    = ${JSON.stringify(providerMirror)}
    include = ["hashicorp/*"]
  }
}
`,
  )
  return file
}

/** Removes all AWS and Terraform settings, so that no test can use a real account. */
function withoutAws(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !/^(AWS|TF)_|^NODE_OPTIONS$/.test(name)),
  )
}
