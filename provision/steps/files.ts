/** Compares a file or folder on a host with what is wanted, and replaces or corrects only what differs. */
import { createHash } from 'node:crypto'

import * as files from '../commands/files.ts'
import type { Access } from '../commands/files.ts'
import type { Command } from '../commands/shell.ts'
import type { Pending } from '../plan/difference.ts'
import { HostError } from '../ssh/host-errors.ts'
import type { Host } from '../ssh/host.ts'
import { maskedDiff, maskText } from '../operator/secrets.ts'
import type { Look } from '../hosts/node.ts'

export interface WantedFile extends Access {
  readonly path: string
  readonly text: string
}

/** `put` installs stdin at the path. By default it writes a plain file. */
export async function lookAtFile(
  host: Host,
  wanted: WantedFile,
  put: Command = files.putFile(wanted.path, wanted),
): Look {
  const { path, text } = wanted
  const found = await look(host, path)
  if (found !== undefined && found.kind !== 'file') throw inTheWay(host, path, found.kind)
  const isRead = found !== undefined && found.sha256 !== sha256Of(text)
  const before = isRead ? (await host.run(files.readFile(path))).stdout : text
  return fileDifferences(host, wanted, found && { ...found, text: before }, put)
}

export interface ReadFile extends files.Found {
  readonly text: string
}

/** Reads a small file in one trip. The text of a link or a folder is empty. */
export async function readIfThere(host: Host, path: string): Promise<ReadFile | undefined> {
  const [found, { stdout }] = await Promise.all([look(host, path), host.attempt(files.readFile(path))])
  return found && { ...found, text: stdout }
}

/** Like lookAtFile(), for a file that was read already. */
export function fileDifferences(
  host: Host,
  wanted: WantedFile,
  found: ReadFile | undefined,
  put: Command = files.putFile(wanted.path, wanted),
): Pending[] {
  const { path, text } = wanted
  if (found?.sha256 === sha256Of(text)) return accessOf(host, 'file', path, found, wanted)
  const before = found?.text
  return [
    {
      kind: 'file',
      name: path,
      before: before === undefined ? null : maskText(before),
      after: maskText(text),
      ...(found !== undefined && !hasAccess(found, wanted) && { access: accessChange(found, wanted) }),
      diff: maskedDiff(before ?? '', text),
      done: `${found === undefined ? 'wrote' : 'changed'} ${path}`,
      carryOut: async () => void (await host.run(put, { stdin: text })),
    },
  ]
}

export async function lookForNoFile(host: Host, path: string): Look {
  const found = await look(host, path)
  if (found === undefined) return []
  return [
    {
      kind: 'file',
      name: path,
      before: `a ${found.kind}`,
      after: null,
      done: `removed ${path}`,
      carryOut: async () => void (await host.run(files.removeFile(path))),
    },
  ]
}

export async function lookAtFolder(host: Host, path: string, access: Access): Look {
  const found = await look(host, path)
  if (found !== undefined && found.kind !== 'folder') throw inTheWay(host, path, found.kind)
  if (found !== undefined) return accessOf(host, 'folder', path, found, access)
  return [made(host, 'folder', path, access, files.putFolder(path, access))]
}

/**
 * For a file to which a service appends. It is created, and its owner and mode are corrected, but its content is never
 * changed.
 */
export async function lookAtAppendedFile(host: Host, path: string, access: Access): Look {
  const found = await look(host, path)
  if (found !== undefined && found.kind !== 'file') throw inTheWay(host, path, found.kind)
  if (found !== undefined) return accessOf(host, 'file', path, found, access)
  return [made(host, 'file', path, access, files.putAppendedFile(path, access))]
}

export function sha256Of(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

function made(host: Host, kind: Pending['kind'], name: string, access: Access, command: Command): Pending {
  return {
    kind,
    name,
    before: null,
    after: accessText(access),
    done: `made ${name}`,
    carryOut: async () => void (await host.run(command)),
  }
}

/** Corrects only owner and mode. The content and its modification time stay. */
export function accessOf(
  host: Host,
  kind: Pending['kind'],
  name: string,
  found: Access,
  wanted: Access,
): Pending[] {
  if (hasAccess(found, wanted)) return []
  return [
    {
      kind,
      name,
      before: accessText(found),
      after: accessText(wanted),
      access: accessChange(found, wanted),
      done: `set owner and mode of ${name}`,
      carryOut: async () => void (await host.run(files.setAccess(name, wanted))),
    },
  ]
}

export async function isThere(host: Host, path: string): Promise<boolean> {
  return (await look(host, path)) !== undefined
}

async function look(host: Host, path: string): Promise<files.Found | undefined> {
  return files.parseLook((await host.run(files.lookAt(path))).stdout)
}

function hasAccess(found: Access, wanted: Access): boolean {
  return found.owner === wanted.owner && found.mode === files.normalMode(wanted.mode)
}

function accessChange(found: Access, wanted: Access): NonNullable<Pending['access']> {
  return {
    before: { owner: found.owner, mode: found.mode },
    after: { owner: wanted.owner, mode: files.normalMode(wanted.mode) },
  }
}

export function accessText({ owner, mode }: Access): string {
  return `${owner} ${files.normalMode(mode)}`
}

function inTheWay(host: Host, path: string, kind: string): HostError {
  return new HostError(`${host.name}: ${path} is a ${kind} that brokerkit did not make. Move it away`)
}
