/** Installs the master keys of topics. Brokers read them for each use, so a change needs no restart. No report shows a key. */
import { keyFileIn, MASTER_KEYS_FOLDER, parseKeyFile } from '../../broker/encryption/key-file.ts'
import { KeptKey, type KeyHolders } from '../certificates/master-keys.ts'
import { viewFromAny } from '../cluster/cluster-view.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { clusterFolder } from '../cluster-file/inventory.ts'
import { lookAt, parseLook, putFile, readFile } from '../commands/files.ts'
import { CONFIG_FOLDER, READABLE } from '../commands/host-layout.ts'
import type { Look, Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { Host } from '../ssh/host.ts'
import { accessOf, isThere, lookAtFolder, sha256Of } from './files.ts'

/** Brokers look there without a setting. */
export const KEYS_FOLDER = `${CONFIG_FOLDER}/${MASTER_KEYS_FOLDER}`

/** Returns the keys that every host must have. Throws ProvisionError if only hosts have one of them. */
export async function wantedMasterKeys(
  nodes: readonly Node[],
  file: Pick<ClusterFile, 'path' | 'name' | 'topics'>,
): Promise<readonly KeptKey[]> {
  const keys = KeptKey.allIn(clusterFolder(file), file)
  for (const key of keys.filter(({ isNew }) => isNew)) {
    for (const { host } of nodes)
      if (await isThere(host, keyFileIn(KEYS_FOLDER, key.name))) throw onlyOnHost(host, key)
  }
  return keys
}

export async function lookAtMasterKeys(host: Host, keys: readonly KeptKey[] = [], former?: KeptKey): Look {
  if (keys.length === 0) return []
  const folder = lookAtFolder(host, KEYS_FOLDER, { ...READABLE, mode: '0750' })
  return (await Promise.all([folder, ...keys.map((key) => lookAtKey(host, key, former ?? key))])).flat()
}

/** Throws ProvisionError if the host has a version that `known` lacks, because records may need it. */
async function lookAtKey(host: Host, key: KeptKey, known: KeptKey): Look {
  const name = keyFileIn(KEYS_FOLDER, key.name)
  const found = parseLook((await host.run(lookAt(name))).stdout)
  if (found?.sha256 === sha256Of(key.text)) return accessOf(host, 'file', name, found, READABLE)
  const there = found === undefined ? undefined : await versionsOn(host, name)
  if (there?.some((version) => !known.versions.has(version))) throw onlyOnHost(host, key)
  return [
    {
      kind: 'file',
      name,
      before: there === undefined ? null : described(there),
      // A plan that is not carried out forgets its new key.
      after: key.isNew ? 'a new master key' : described([...key.versions.keys()]),
      done: `${found === undefined ? 'wrote' : 'changed'} ${name}${key.isNew ? ` (keep a copy of ${key.file})` : ''}`,
      async carryOut() {
        // A key that loses versions is saved only when all hosts have it.
        if (known === key) await key.save()
        await host.run(putFile(name, READABLE), { stdin: key.text })
      },
    },
  ]
}

async function versionsOn(host: Host, file: string): Promise<string[]> {
  const { stdout } = await host.run(readFile(file))
  try {
    return [...parseKeyFile(stdout, file).keys()]
  } catch (error) {
    throw new ProvisionError(
      `${host.name}: ${(error as Error).message}. Move the file away, and run this again`,
    )
  }
}

function described(versions: readonly string[]): string {
  return `master key with the versions ${versions.join(', ')}`
}

function onlyOnHost(host: Host, { name, file }: KeptKey): ProvisionError {
  return new ProvisionError(
    `${host.name} has a version of the master key ${name} that ${file} lacks. Records may need it, so it stays. Copy that file ` +
      `here from the machine that made it. Or add the lines that this prints on the host: sudo cat ${keyFileIn(KEYS_FOLDER, name)}`,
  )
}

/** `tell` is called after each change of a host. */
export function hostsAsHolders(
  nodes: readonly Node[],
  tell: (node: number, what: string) => void,
): KeyHolders {
  return {
    async put(key, former) {
      const looks = await Promise.all(nodes.map(({ host }) => lookAtMasterKeys(host, [key], former)))
      for (const [index, { inventory }] of nodes.entries()) {
        for (const { carryOut, done } of looks[index]!) await carryOut().then(() => tell(inventory.id, done))
      }
    },
    async tree() {
      const view = await viewFromAny(
        nodes,
        nodes.map(({ inventory }) => inventory),
      )
      if (view?.tree !== undefined) return view.tree.entries
      throw new ProvisionError(
        'the quorum, which keeps the data keys, does not answer. See: npm run provision -- status',
      )
    },
  }
}
