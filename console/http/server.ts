/** The console's two servers: the page's, and the one for Prometheus. */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import type { RequestListener, Server } from 'node:http'
import path from 'node:path'
import { createSecureContext, type SecureContextOptions } from 'node:tls'

import { ConfigError } from '../../common/properties/config-error.ts'
import { stateOfFile } from '../../common/runtime/certificate-files.ts'
import { http, https } from '../../common/runtime/http.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { decodeText } from '../../common/runtime/text-file.ts'
import type { Context, Part } from '../parts.ts'
import { ADDRESS_FILE, type WebSettings } from '../settings.ts'
import { urlOf } from '../web-address.ts'
import { keepOpening, listen, type Place } from './listen.ts'

const MOST_CONNECTIONS = 1000
const CERTIFICATE_CHECK_MS = 10_000
/** A proxy reuses a connection for up to a minute. Keep-alive finds a browser that vanished with a stream open. */
const OPTIONS = {
  headersTimeout: 20_000,
  requestTimeout: 60_000,
  keepAliveTimeout: 65_000,
  keepAlive: true,
  keepAliveInitialDelay: 30_000,
  maxHeaderSize: 64 * 2 ** 10,
}

export interface PageServer extends Part {
  /** Undefined while the port is taken. */
  readonly url: string | undefined
}

/** On a host it keeps trying if the port is taken. Anywhere else it then rejects with a ConfigError. */
export async function servePage(context: Context, routes: RequestListener): Promise<PageServer> {
  const { web, place, stateFolder } = context.settings
  const addressFile = path.join(stateFolder, ADDRESS_FILE)
  const server = web.tls ? https.createServer(OPTIONS, routes) : http.createServer(OPTIONS, routes)
  const renew = (): void => {
    if (web.tls && server instanceof https.Server) server.setSecureContext(certificateOf(web.tls))
  }
  let url: string | undefined
  const open = async (): Promise<void> => {
    renew()
    url = urlOf(web, await listenAsSet(bounded(context, server), web))
    context.logger.info({ url }, 'page is served')
    tryOnDisk(context, () => {
      writeFileSync(`${addressFile}.new`, `${JSON.stringify({ url, pid: process.pid })}\n`)
      renameSync(`${addressFile}.new`, addressFile)
    })
  }
  // The file of an earlier run would send `ui` to whatever has taken the port.
  tryOnDisk(context, () => rmSync(addressFile, { force: true }))
  const stopTrying = place === 'hosts' ? await keepOpening(context, 'the page', open) : await open()
  const stopRenewing = web.tls && whenChanged(context, Object.values(web.tls), renew)
  return {
    get url() {
      return url
    },
    async stop() {
      stopRenewing?.()
      await stopTrying?.()
      tryOnDisk(context, () => rmSync(addressFile, { force: true }))
      await close(server)
    },
  }
}

export async function serveMetrics(context: Context, place: Place, routes: RequestListener): Promise<Part> {
  const server = http.createServer(OPTIONS, routes)
  const stopTrying = await keepOpening(context, 'the metrics', () => listen(bounded(context, server), place))
  return { stop: () => stopTrying().then(() => close(server)) }
}

async function listenAsSet(server: Server, { host, port, orAnyPort }: WebSettings): Promise<number> {
  try {
    return await listen(server, { host, port })
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (orAnyPort && (code === 'EADDRINUSE' || code === 'EACCES')) return listen(server, { host, port: 0 })
    const why = code === 'EADDRINUSE' ? 'another program has this port' : message
    throw new ConfigError(
      `The page cannot listen on ${host}:${port}: ${why}. Choose another port or address.`,
    )
  }
}

function bounded({ logger }: Context, server: Server): Server {
  server.maxConnections = MOST_CONNECTIONS
  // `listen` reports a failure to open. Later errors come from accepting one connection.
  return server
    .removeAllListeners('error')
    .on('error', (error) => server.listening && logger.warn({ error }, 'connection not accepted'))
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve())
    server.closeAllConnections()
  })
}

function certificateOf({ certificateFile, keyFile }: NonNullable<WebSettings['tls']>): SecureContextOptions {
  try {
    const [cert, key] = [certificateFile, keyFile].map((file) => decodeText(readFileSync(file)))
    const options = { cert, key, minVersion: 'TLSv1.2' } as const
    createSecureContext(options)
    return options
  } catch (error) {
    throw new ConfigError(
      `The page needs a certificate in ${certificateFile} and its private key in ${keyFile}, both as PEM: ${(error as Error).message}`,
    )
  }
}

function whenChanged({ clock, logger }: Context, files: readonly string[], renew: () => void): () => void {
  const look = (): string => files.map(stateOfFile).join(' ')
  let seen = look()
  const check = (): void => {
    if (seen === (seen = look())) return
    try {
      renew()
      logger.info({ files }, 'page has a new certificate')
    } catch (error) {
      logger.error({ error }, 'changed certificate files cannot be used; the page keeps the previous ones')
    }
  }
  return repeat(clock, () => CERTIFICATE_CHECK_MS, check)
}

function tryOnDisk({ logger }: Context, change: () => void): void {
  try {
    change()
  } catch (error) {
    logger.warn({ error }, "the file with the page's address cannot be written")
  }
}
