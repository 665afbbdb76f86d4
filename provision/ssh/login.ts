/**
 * Chooses the keys for a login, and their order. A server counts each offered key and disconnects after a few (sshd's
 * MaxAuthTries, 6). So the configured key comes first, whether it is in a file or in an agent.
 */
import { readFile } from 'node:fs/promises'
import ssh2 from 'ssh2'
import type { AnyAuthMethod, ParsedKey } from 'ssh2'

import { decodeText, lossyText, pemBlocks } from '../../common/runtime/text-file.ts'
import { fromPkcs8, isPkcs8 } from './private-key.ts'
import { ProvisionError } from '../operator/provision-error.ts'

export interface Credentials {
  /**
   * The private key file that the operator has configured. If it has a passphrase, the agent's copy of the key is used.
   */
  readonly identityFile?: string | undefined
  /** Other key files. Those that cannot be used are skipped. */
  readonly otherFiles?: readonly string[]
  readonly agentSocket?: string | undefined
}

/**
 * The content of a key file. `key` is the private key. It is absent if the file has only the public half, or if the
 * private one has a passphrase.
 */
interface Identity {
  readonly key?: ParsedKey
  readonly publicHalf: Buffer | undefined
  readonly isLocked: boolean
}

/** Returns the login attempts for `username`, in their order. `name` is the host's name for errors. */
export async function loginsFor(
  name: string,
  username: string,
  { identityFile, otherFiles = [], agentSocket }: Credentials,
): Promise<AnyAuthMethod[]> {
  const named = identityFile === undefined ? [] : [await namedIdentity(name, identityFile, agentSocket)]
  const others = await Promise.all(otherFiles.map((file) => readIdentity(file).catch(() => undefined)))
  const identities = [...named, ...others.filter((identity) => identity !== undefined)]
  const logins = identities.flatMap(({ key }): AnyAuthMethod[] =>
    key === undefined ? [] : [{ type: 'publickey', username, key }],
  )
  if (agentSocket !== undefined) {
    logins.push({ type: 'agent', username, agent: agentFor(agentSocket, identities) })
  }
  if (logins.length > 0) return logins
  throw new ProvisionError(
    `${name}: no SSH key to log in with: name ssh.identityFile in cluster.yaml, or start an ssh-agent`,
  )
}

async function namedIdentity(name: string, file: string, agentSocket: string | undefined): Promise<Identity> {
  const identity = await readIdentity(file).catch((error: Error) => {
    throw new ProvisionError(`${name}: the SSH key ${file} cannot be ${error.message}`, { cause: error })
  })
  if (identity.key !== undefined) return identity
  if (!identity.isLocked && !(await holds(agentSocket, identity))) {
    throw new ProvisionError(
      `${name}: ${file} is the public half of an SSH key, and no agent has the private one: ` +
        `name the private file in ssh.identityFile (${file.replace(/\.pub$/, '')})`,
    )
  }
  if (agentSocket !== undefined) return identity
  throw new ProvisionError(
    `${name}: the SSH key ${file} has a passphrase: add it to an agent (ssh-add ${file})`,
  )
}

/** Rejects with "read: …" or "used: …". */
async function readIdentity(file: string): Promise<Identity> {
  const bytes = await readFile(file).catch((error: NodeJS.ErrnoException) => {
    throw new Error(`read: ${error.message}`, { cause: error })
  })
  const text = decodeText(bytes, file, pemBlocks)
  const key = parse(text)
  if (!(key instanceof Error)) {
    return { ...(key.isPrivateKey() && { key }), publicHalf: key.getPublicSSH(), isLocked: false }
  }
  if (!/encrypted|passphrase/i.test(key.message)) throw new Error(`used: ${key.message}`)
  return { publicHalf: await publicHalf(file, text), isLocked: true }
}

function parse(text: string): ParsedKey | Error {
  try {
    return ssh2.utils.parseKey(isPkcs8(text) ? fromPkcs8(text) : text)
  } catch (error) {
    return new Error((error as Error).message, { cause: error })
  }
}

function holds(agentSocket: string | undefined, { publicHalf }: Identity): Promise<boolean> {
  if (agentSocket === undefined) return Promise.resolve(false)
  return new Promise((resolve) => {
    ssh2.createAgent(agentSocket).getIdentities((_error, keys) => {
      const held = (keys ?? []) as ParsedKey[]
      resolve(held.some((key) => publicHalf?.equals(key.getPublicSSH())))
    })
  })
}

/** Makes the agent offer the keys of `identities` first. Keys that are offered from their files are left out. */
function agentFor(socket: string, identities: readonly Identity[]): ssh2.BaseAgent {
  const agent = ssh2.createAgent(socket)
  const ask = agent.getIdentities.bind(agent)
  agent.getIdentities = (done) =>
    ask((error, keys) => {
      const held = (keys ?? []) as ParsedKey[]
      const isOf = (key: ParsedKey, { publicHalf }: Identity): boolean =>
        publicHalf?.equals(key.getPublicSSH()) === true
      const named = identities.flatMap((identity) => held.filter((key) => isOf(key, identity)))
      const offered = identities.filter(({ key }) => key !== undefined)
      done(
        error,
        [...new Set([...named, ...held])].filter((key) => !offered.some((identity) => isOf(key, identity))),
      )
    })
  return agent
}

/**
 * Returns the public half of a key with a passphrase. OpenSSH's own format has it unencrypted. For other formats it is
 * in a file with the suffix .pub.
 */
async function publicHalf(file: string, text: string): Promise<Buffer | undefined> {
  const body = /-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)-----END/.exec(text)?.[1]
  if (body !== undefined) return publicKeyIn(Buffer.from(body, 'base64'))
  const beside = ssh2.utils.parseKey(lossyText(await readFile(`${file}.pub`).catch(() => Buffer.alloc(0))))
  return beside instanceof Error ? undefined : beside.getPublicSSH()
}

/**
 * Parses the format in OpenSSH's PROTOCOL.key: "openssh-key-v1\0", the cipher, the key derivation and its options, the
 * number of keys, the first public key.
 */
function publicKeyIn(bytes: Buffer): Buffer {
  const lengthAt = (at: number): number => 4 + bytes.readUInt32BE(at)
  let at = 'openssh-key-v1\0'.length
  for (let field = 0; field < 3; field++) at += lengthAt(at)
  at += 4
  return bytes.subarray(at + 4, at + lengthAt(at))
}
