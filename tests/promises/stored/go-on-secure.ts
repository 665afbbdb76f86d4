/** The users of a secure sample log in as before, and have the same rights and records. */
import { globSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import type { PasswordLogin } from '../../../common/security/log-in.ts'
import { freePorts } from '../../support/free-ports.ts'
import type { ClientSecurity } from '../../support/logins.ts'
import { startBroker } from '../../support/start-broker.ts'
import { TestClient } from '../../support/test-client.ts'
import { WireClient } from '../../support/wire-client.ts'
import { READER, SECRET, secureViewOf, WRITER } from './fill-secure.ts'
import { type SecureSample, settingsIn } from './samples.ts'

/** The file logins.json in the archive of a secure sample. */
export interface Logins {
  readonly admin: PasswordLogin
  /** A delegation token of the writer. A local cluster has no tokens. */
  readonly token?: PasswordLogin
}

/** Starts the node in `folder` with its two brokers, and examines it. Without `quorum`, it uses its metadata.db. */
export async function expectSecureNode(sample: SecureSample, folder: string, quorum?: string): Promise<void> {
  const options = { folder, port: await freePorts(1, 2), overrides: settingsIn(folder) }
  const node = await startBroker({ ...options, ...(quorum !== undefined && { quorum }) })
  try {
    await expectSecure(sample, folder, node.address)
  } finally {
    await node.stop()
  }
}

/** The sample is unpacked in `folder`, and one of its brokers listens at `address`. */
export async function expectSecure(
  { view }: SecureSample,
  folder: string,
  address: string,
  tls?: ClientSecurity['tls'],
): Promise<void> {
  const logins = JSON.parse(readFileSync(path.join(folder, 'logins.json'), 'utf8')) as Logins
  const admin = WireClient.secure([address], { tls, login: logins.admin })
  try {
    for (const [topic, [replicas]] of Object.entries(view.replicas))
      await admin.waitForIsr(topic, replicas!.split(',').length)
    expect(await secureViewOf(admin)).toEqual(view)
    const before = await admin.readAll('sealed', 0)

    const writers = [WRITER, ...(logins.token ? [logins.token] : [])]
    for (const login of writers)
      expect(await rightsOf({ tls, login }, admin)).toEqual([
        'read sealed',
        'write sealed',
        'read sealed-extra',
        'read extra',
        'write extra',
      ])
    expect(await rightsOf({ tls, login: READER }, admin)).toEqual(['read sealed', 'read extra'])
    await expect(
      TestClient.secure(address, { tls, login: { ...WRITER, password: 'wrong' } }),
    ).rejects.toMatchObject({
      error: 'SASL_AUTHENTICATION_FAILED',
    })

    expect(await admin.readAll('sealed', 0)).toEqual([...before, ...writers.map(() => SECRET)])
  } finally {
    await admin.close()
  }
}

/** Tries to read and to write each topic, and returns what the brokers allow. `admin` finds the leaders. */
async function rightsOf(security: ClientSecurity, admin: WireClient): Promise<string[]> {
  const client = WireClient.secure([], security)
  const rights: string[] = []
  const note = (right: string, error: string): void => {
    if (error === 'NONE') rights.push(right)
    else if (error !== 'TOPIC_AUTHORIZATION_FAILED') throw new Error(`${right}: ${error}`)
  }
  try {
    for (const topic of ['sealed', 'sealed-extra', 'extra']) {
      const leader = await admin.leaderAddress(topic, 0)
      const { responses } = await client.send(leader, Fetch, 12, {
        maxWaitMs: 0,
        minBytes: 0,
        topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }] }],
        forgottenTopicsData: [],
      })
      note(`read ${topic}`, errorName(responses[0]!.partitions[0]!.errorCode))
      note(`write ${topic}`, await client.produceTo(leader, topic, 0, [SECRET]))
    }
    return rights
  } finally {
    await client.close()
  }
}

/** The log files of encrypted topics that have a record in plain text. */
export function readableLogsIn(folder: string): string[] {
  const logs = globSync('{.,.brokerkit}/**/sealed*-0/*.log', { cwd: folder })
  if (logs.length === 0) throw new Error(`${folder} has no logs of encrypted topics`)
  return logs.filter((file) => readFileSync(path.join(folder, file)).includes(SECRET))
}
