/** Runs the programs that recordings need: provisioning, etcd and the backup. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { etcd } from '../../setup/etcd.ts'
import { type EtcdCluster, startEtcd } from '../../support/etcd.ts'
import { readTree } from '../stored/quorum-tree.ts'
import { PLACE } from './output.ts'

export const LOCAL = path.join(PLACE, '.brokerkit/local')

/** Runs a verb on the local cluster, and returns its output. */
export function provision(...words: readonly string[]): string {
  return execFileSync(process.execPath, ['provision/main.ts', '--local', '--folder', LOCAL, ...words], {
    encoding: 'utf8',
  })
}

export async function startQuorum(): Promise<EtcdCluster> {
  const program = await etcd.find()
  if (!program.available) throw new Error(program.missing)
  return startEtcd(program.value, { members: 1 })
}

/** Stores the quorum's keys, and a backup by the broker in `folder`. */
export async function storeQuorum(quorum: EtcdCluster, folder: string): Promise<void> {
  writeFileSync(path.join(PLACE, 'tree.json'), JSON.stringify(await readTree(quorum), undefined, 1))
  const [properties, backups] = [path.join(folder, 'server.properties'), path.join(PLACE, 'backups')]
  mkdirSync(backups)
  execFileSync(process.execPath, ['provision/on-host/take-backup.ts', properties, backups, '3'])
}
