/**
 * The settings with which a new quorum member joins existing members. etcd reads them only while the member has no data
 * (https://etcd.io/docs/v3.6/op-guide/runtime-configuration/). Afterwards the member gets its planned settings again.
 */
import type { QuorumMember } from '../on-host/quorum-members.ts'

/** Returns the URL at which other members reach this one, from its planned settings. */
export function peerUrlOf(quorumConfig: string): string {
  return (JSON.parse(quorumConfig) as Settings)['initial-advertise-peer-urls']
}

interface Settings {
  readonly name: string
  readonly 'initial-advertise-peer-urls': string
}

/** `members`: all members of the quorum. The new member is one of them, but has no name there yet. */
export function joinSettings(quorumConfig: string, members: readonly QuorumMember[]): string {
  const planned = JSON.parse(quorumConfig) as Settings
  const url = planned['initial-advertise-peer-urls']
  const cluster = members.flatMap(({ name, peerUrls }) =>
    peerUrls.map((peerUrl) => `${peerUrl === url ? planned.name : name}=${peerUrl}`),
  )
  const joining = { 'initial-cluster': cluster.join(','), 'initial-cluster-state': 'existing' }
  return `${JSON.stringify({ ...planned, ...joining }, undefined, 2)}\n`
}
