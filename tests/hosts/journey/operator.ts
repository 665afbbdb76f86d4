/** A person with a folder that has cluster.yaml. All work goes through the command line, so the file keeps the verbs' edits. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'
import { parseDocument } from 'yaml'

import type { Finding } from '../../../diagnosis/finding.ts'
import { STAND_IN } from '../../support/hosts-instance-services.ts'

/** Values of cluster.yaml by their paths, such as "topics/orders". */
export type Keys = Readonly<Record<string, unknown>>

interface Ended {
  readonly exitCode?: number
  readonly stdout: string
  readonly all: string
}

export class Operator {
  readonly folder: string
  /** The checkout whose program runs. */
  kit: string
  readonly #ageKey: string

  constructor(folder: string, kit: string, ageKey: string) {
    this.folder = folder
    this.kit = kit
    this.#ageKey = ageKey
    mkdirSync(folder)
  }

  edit(keys: Keys): void {
    const file = path.join(this.folder, 'cluster.yaml')
    const document = parseDocument(existsSync(file) ? readFileSync(file, 'utf8') : '')
    for (const [key, value] of Object.entries(keys))
      document.setIn(key.split('/'), document.createNode(value))
    writeFileSync(file, document.toString())
  }

  /** Runs `npm run provision -- LINE`, whatever its exit code. */
  async attempt(line: string, input = ''): Promise<Ended> {
    const ended = await execa(
      process.execPath,
      [path.join(this.kit, 'provision/main.ts'), ...line.split(' ')],
      {
        cwd: this.folder,
        env: { INIT_CWD: this.folder, BROKERKIT_AGE_KEY: this.#ageKey, BROKERKIT_METADATA_SERVICE: STAND_IN },
        input,
        all: true,
        reject: false,
      },
    )
    const end = `exit code ${ended.exitCode} after ${Math.round(ended.durationMs / 1000)} s`
    addToTranscript(`$ npm run provision -- ${line}\n${ended.all}\n(${end})`)
    return ended
  }

  /** Throws unless the command succeeds. */
  async run(line: string, input?: string): Promise<Ended> {
    const ended = await this.attempt(line, input)
    if (ended.exitCode !== 0) throw new Error(`${line} ended with ${ended.exitCode}:\n${ended.all}`)
    return ended
  }

  async json<Result>(line: string): Promise<Result> {
    return JSON.parse((await this.run(`${line} --json`)).stdout) as Result
  }

  async findings(): Promise<Finding[]> {
    return (JSON.parse((await this.attempt('doctor --json')).stdout) as { findings: Finding[] }).findings
  }
}

export function addToTranscript(text: string): void {
  const transcript = process.env['BROKERKIT_TRANSCRIPT']
  if (transcript) appendFileSync(transcript, `${text}\n\n`)
}
