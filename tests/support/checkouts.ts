/** Checkouts of one cluster's files, each with its own person and age key. Files travel between them as through git. */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { newPrivateKey, publicKeyOf } from '../../common/security/age.ts'
import { addPerson } from '../../provision/secrets/people.ts'
import { secretsFileOf } from '../../provision/secrets/secrets-file.ts'
import { syncSecrets, type Synced } from '../../provision/secrets/sync.ts'
import { tempFolder } from './temp-folder.ts'

const newPath = tempFolder()

export class Checkout {
  readonly name: string
  readonly root = newPath('checkout')
  /** The cluster's folder. */
  readonly folder = path.join(this.root, '.brokerkit/demo')
  readonly file = secretsFileOf(this.folder)
  readonly privateKey: string
  readonly publicKey: string

  private constructor(name: string, privateKey: string, publicKey: string) {
    this.name = name
    this.privateKey = privateKey
    this.publicKey = publicKey
    mkdirSync(this.root)
  }

  static async of(name: string): Promise<Checkout> {
    const privateKey = await newPrivateKey()
    return new Checkout(name, privateKey, (await publicKeyOf(privateKey))!)
  }

  /** Makes this person the one who runs the next commands. Returns the cluster's folder. */
  use(key = this.privateKey): string {
    process.env['BROKERKIT_AGE_KEY'] = key
    process.env['BROKERKIT_AGE_KEY_FILE'] = path.join(this.root, 'no.key')
    return this.folder
  }

  sync(): Promise<Synced> {
    return syncSecrets(this.use())
  }

  pull(from: Checkout): this {
    copyFileSync(from.file, this.file)
    return this
  }

  get sealed(): string {
    return readFileSync(this.file, 'utf8')
  }

  read(name: string): string | undefined {
    const file = path.join(this.folder, name)
    return existsSync(file) ? readFileSync(file, 'utf8') : undefined
  }

  write(secrets: Readonly<Record<string, string>>): this {
    for (const [name, text] of Object.entries(secrets)) {
      mkdirSync(path.dirname(path.join(this.folder, name)), { recursive: true })
      writeFileSync(path.join(this.folder, name), text, { mode: 0o600 })
    }
    return this
  }
}

/** Ann has put these secrets into a file for herself, Bob and a job. Bob has synced it, and the job has only cloned it. */
export async function teamWith(
  secrets: Readonly<Record<string, string>>,
): Promise<Record<'ann' | 'bob' | 'job', Checkout>> {
  const [ann, bob, job] = await Promise.all([Checkout.of('ann'), Checkout.of('bob'), Checkout.of('job')])
  ann.write(secrets)
  for (const { name, publicKey } of [ann, bob, job]) await addPerson(ann.use(), name, publicKey)
  await bob.pull(ann).sync()
  return { ann, bob, job: job.pull(ann) }
}
