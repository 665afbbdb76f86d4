/** A real S3 server on the loopback, with one access key. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { paginateListObjectsV2, S3 } from '@aws-sdk/client-s3'
import { execa } from 'execa'

import type { Seaweedfs } from '../setup/seaweedfs.ts'
import { freePorts } from './free-ports.ts'
import { freeze } from './freeze.ts'
import { waitUntil } from './wait-until.ts'

// The SDK must never ask a metadata address for credentials or a region.
process.env['AWS_EC2_METADATA_DISABLED'] = 'true'

export const S3_CREDENTIALS = { accessKeyId: 'test-key', secretAccessKey: 'test-secret' } as const
export const S3_REGION = 'us-east-1'

const PARTS = ['s3', 'master', 'volume', 'filer']
const PORTS = PARTS.flatMap((part) => [`${part}.port`, `${part}.port.grpc`])
const PROBE = { Bucket: 'probe', Key: 'probe' }

export function clientFor(endpoint: string): S3 {
  return new S3({ endpoint, region: S3_REGION, credentials: { ...S3_CREDENTIALS }, forcePathStyle: true })
}

export class S3Server {
  readonly url: string
  readonly client: S3
  readonly #program: string
  readonly #folder: string
  readonly #firstPort: number
  #process:
    | (Promise<unknown> & { pid?: number | undefined; kill(signal?: NodeJS.Signals): boolean })
    | undefined

  constructor(program: Seaweedfs, folder: string, firstPort: number) {
    this.#program = program.path
    this.#folder = folder
    this.#firstPort = firstPort
    this.url = `http://127.0.0.1:${firstPort}`
    this.client = clientFor(this.url)
  }

  get pid(): number {
    return this.#process!.pid!
  }

  /** Resolves when the server stores objects. After `stop`, it has the same address and objects. */
  async start(): Promise<this> {
    const file = (name: string): string => path.join(this.#folder, name)
    const credentials = [{ accessKey: S3_CREDENTIALS.accessKeyId, secretKey: S3_CREDENTIALS.secretAccessKey }]
    // With its old state, the master would wait for an election.
    rmSync(file(`m${this.#firstPort + PORTS.indexOf('master.port')}`), { recursive: true, force: true })
    mkdirSync(this.#folder, { recursive: true })
    writeFileSync(
      file('s3.json'),
      JSON.stringify({ identities: [{ name: 'test', credentials, actions: ['Admin'] }] }),
    )
    const flags = {
      dir: this.#folder,
      ip: '127.0.0.1',
      ...Object.fromEntries(PORTS.map((name, index) => [name, this.#firstPort + index])),
      'master.telemetry': false,
      'master.peers': 'none',
      'master.volumeSizeLimitMB': 256,
      'volume.max': 1000,
      'volume.minFreeSpace': '100MiB',
      'filer.localSocket': file('filer.sock'),
      s3: true,
      's3.config': file('s3.json'),
      's3.localSocket': file('s3.sock'),
      's3.port.iceberg': 0,
    }
    this.#process = execa(
      this.#program,
      ['-logtostderr', 'server', ...Object.entries(flags).map(([name, value]) => `-${name}=${value}`)],
      {
        cwd: this.#folder,
        reject: false,
        buffer: false,
        stdout: 'ignore',
        stderr: { file: file('log') },
        killSignal: 'SIGKILL',
      },
    )
    await waitUntil(() => this.#stores(), 'SeaweedFS stores an object', 60_000).catch(async (cause) => {
      await this.stop()
      throw new Error(`SeaweedFS did not start:\n${readFileSync(file('log'), 'utf8').slice(-2000)}`, {
        cause,
      })
    })
    return this
  }

  async #stores(): Promise<boolean> {
    if (!(await this.#shareVolumes())) return false
    await this.createBucket(PROBE.Bucket).catch(() => {})
    return this.client.putObject({ ...PROBE, Body: 'probe' }).then(
      () => true,
      () => false,
    )
  }

  /** Each bucket would get volumes of its own, and a new server makes its second volume only after 15 s. */
  #shareVolumes(): Promise<boolean> {
    const filer = `http://127.0.0.1:${this.#firstPort + PORTS.indexOf('filer.port')}`
    const body = JSON.stringify({ locations: [{ locationPrefix: '/buckets/', collection: 'all' }] })
    return fetch(`${filer}/etc/seaweedfs/filer.conf?collection=all`, { method: 'PUT', body }).then(
      ({ ok }) => ok,
      () => false,
    )
  }

  /** Kills the server. */
  async stop(): Promise<void> {
    this.#process?.kill()
    await this.#process
    this.client.destroy()
    // No flag moves these sockets.
    for (const [index, part] of PARTS.entries())
      rmSync(`/tmp/seaweedfs-${part}-grpc-${this.#firstPort + 2 * index + 1}.sock`, { force: true })
  }

  /** The server takes connections and answers nothing, until `resume`. */
  pause(): void {
    freeze(this.#process)
  }

  resume(): void {
    this.#process?.kill('SIGCONT')
  }

  async createBucket(name: string): Promise<void> {
    await this.client.createBucket({ Bucket: name })
  }

  async keys(bucket: string, prefix = ''): Promise<string[]> {
    const keys: string[] = []
    const pages = paginateListObjectsV2({ client: this.client }, { Bucket: bucket, Prefix: prefix })
    for await (const { Contents = [] } of pages) keys.push(...Contents.map(({ Key }) => Key!))
    return keys.toSorted()
  }

  async read(bucket: string, key: string): Promise<Buffer> {
    const { Body } = await this.client.getObject({ Bucket: bucket, Key: key })
    return Buffer.from(await Body!.transformToByteArray())
  }
}

/** The test must stop the server. */
export async function startS3Server(program: Seaweedfs, folder: string): Promise<S3Server> {
  return new S3Server(program, folder, await freePorts(PORTS.length)).start()
}
