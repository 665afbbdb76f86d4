/**
 * Chooses how a tool reaches the brokers. Beside a secure broker, a tool uses the listener for brokers and shows that broker's
 * certificate. So it needs no password, and no ACL can lock it out.
 */
import { readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import process from 'node:process'

import { isBrokerOf } from '../../common/broker-ids.ts'
import { parseProperties, parsePropertyLines } from '../../common/properties/properties-file.ts'
import { readText } from '../../common/runtime/text-file.ts'
import { parseAddress } from '../../client/address.ts'
import { PROPERTIES_VARIABLE } from '../commands/host-layout.ts'

/** PEM texts: the trusted authorities, and the tool's own certificate and private key. */
export interface ClientTls {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

export interface Route {
  /** `host:port` of some brokers. */
  readonly bootstrap: readonly string[]
  /** Undefined for plain text. */
  readonly tls?: ClientTls | undefined
}

const CONNECT_TIMEOUT_MS = 2_000

/** `keystore` has a private key and its certificate. Both files are PEM. */
export async function readClientTls(truststore: string, keystore: string): Promise<ClientTls> {
  const [ca, own] = await Promise.all([readFile(truststore, 'utf8'), readFile(keystore, 'utf8')])
  return { ca, cert: own, key: own }
}

/** `bootstrap` has the addresses for clients. The route has the same brokers in the same order. */
export async function routeTo(
  bootstrap: readonly string[],
  propertiesFile = process.env[PROPERTIES_VARIABLE],
): Promise<Route> {
  if (propertiesFile === undefined) return { bootstrap }
  const properties = parseProperties(readText(propertiesFile, parsePropertyLines))
  const setting = (key: string): string => properties.get(key) ?? ''
  const port = /(?:^|,)BROKERS:\/\/[^,]*:(\d+)/.exec(setting('listeners'))?.[1]
  if (port === undefined) return { bootstrap }
  const firstPort = Number(/^[^,]*:(\d+)/.exec(setting('listeners'))?.[1])
  // All ports of an extra broker differ from the configured ones by the same amount.
  const shiftOf = (given: number): number => (isBrokerOf(firstPort, given) ? given - firstPort : 0)
  const secure = bootstrap.map((address) =>
    address.replace(/\d+$/, (given) => String(Number(port) + shiftOf(Number(given)))),
  )
  // While a cluster is being secured, some brokers lack the listener. Only plain text then reaches all of them.
  if (setting('security.optional.listeners') !== '') {
    const lacks = bootstrap.map(
      async (address, index) => !(await listens(secure[index]!)) && listens(address),
    )
    if ((await Promise.all(lacks)).includes(true)) return { bootstrap }
  }
  const tls = await readClientTls(setting('ssl.truststore.location'), setting('ssl.keystore.location'))
  return { bootstrap: secure, tls }
}

function listens(address: string): Promise<boolean> {
  const socket = connect({ ...parseAddress(address), timeout: CONNECT_TIMEOUT_MS })
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true))
    socket.on('error', () => resolve(false))
    socket.on('timeout', () => resolve(false))
  }).finally(() => socket.destroy())
}
