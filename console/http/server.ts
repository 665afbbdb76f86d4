/** The console's two servers: the page's, and the one for Prometheus. */
import { readFileSync, rmSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import path from 'node:path'
import { createSecureContext, type SecureContextOptions } from 'node:tls'

import { type HttpServer, serve, type ServerTls, type Serving } from '../../common/http/server.ts'
import { replaceFileSync } from '../../common/runtime/replace-file.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { pemBlocks, readText } from '../../common/runtime/text-file.ts'
import type { Context, Part } from '../parts.ts'
import { ADDRESS_FILE, type WebSettings } from '../settings.ts'
import { urlOf } from '../web-address.ts'
import { keepOpening, type Place } from './listen.ts'

/** In `stateFolder`. It outlasts the console, so that an open page finds the next one. */
const PORT_FILE = 'last-port'

export interface PageServer extends Part {
  /** Undefined while the port is taken. */
  readonly url: string | undefined
}

/** On a host it keeps trying if the port is taken. Anywhere else it then rejects with a ConfigError. */
export async function servePage(context: Context, routes: RequestListener): Promise<PageServer> {
  const { web, place, stateFolder } = context.settings
  const addressFile = path.join(stateFolder, ADDRESS_FILE)
  let server: HttpServer | undefined
  let url: string | undefined
  const open = async (): Promise<void> => {
    server = await serveAsSet(context, routes)
    url = urlOf(web, server.port)
    context.logger.info({ url }, 'page is served')
    tryOnDisk(context, () => {
      replaceFileSync(addressFile, `${JSON.stringify({ url, pid: process.pid })}\n`)
      if (web.orAnyPort) replaceFileSync(path.join(stateFolder, PORT_FILE), String(server!.port))
    })
  }
  // The file of an earlier run would send `ui` to whatever has taken the port.
  tryOnDisk(context, () => rmSync(addressFile, { force: true }))
  const stopTrying = place === 'hosts' ? await keepOpening(context, 'the web UI', open) : await open()
  return {
    get url() {
      return url
    },
    async stop() {
      await stopTrying?.()
      tryOnDisk(context, () => rmSync(addressFile, { force: true }))
      await server?.close()
    },
  }
}

export async function serveMetrics(context: Context, place: Place, routes: RequestListener): Promise<Part> {
  let server: HttpServer | undefined
  const stopTrying = await keepOpening(context, 'the metrics', async () => {
    server = await serve(place, limitsOf(context), routes)
  })
  return { stop: () => stopTrying().then(() => server?.close()) }
}

async function serveAsSet(context: Context, routes: RequestListener): Promise<HttpServer> {
  const { host, port, orAnyPort, tls } = context.settings.web
  const options = { ...limitsOf(context), tls: tls && tlsOf(context, tls) }
  try {
    return await serve({ host, port: port === 0 && orAnyPort ? lastPort(context) : port }, options, routes)
  } catch (error) {
    if (error instanceof ConfigError) throw error
    const { code, message } = error as NodeJS.ErrnoException
    if (orAnyPort && (code === 'EADDRINUSE' || code === 'EACCES'))
      return serve({ host, port: 0 }, options, routes)
    const why = code === 'EADDRINUSE' ? 'another program has this port' : message
    throw new ConfigError(
      `The web UI cannot listen on ${host}:${port}: ${why}. Choose another port or address.`,
    )
  }
}

function lastPort({ settings }: Context): number {
  try {
    return Number(readFileSync(path.join(settings.stateFolder, PORT_FILE), 'utf8')) & 0xffff
  } catch {
    return 0
  }
}

function limitsOf({ logger }: Context): Serving {
  return {
    maxConnections: 1000,
    maxHeaderSize: 64 * 2 ** 10,
    onError: (error) => logger.warn({ error }, 'connection not accepted'),
  }
}

function tlsOf({ clock, logger }: Context, tls: NonNullable<WebSettings['tls']>): ServerTls {
  const files = Object.values(tls)
  return {
    files,
    clock,
    load: () => certificateOf(tls),
    onRenewed: () => logger.info({ files }, 'page has a new certificate'),
    onUnusable: (error) =>
      logger.error({ error }, 'changed certificate files cannot be used; the page keeps the previous ones'),
  }
}

function certificateOf({ certificateFile, keyFile }: NonNullable<WebSettings['tls']>): SecureContextOptions {
  try {
    const [cert, key] = [certificateFile, keyFile].map((file) => readText(file, pemBlocks))
    const options = { cert, key, minVersion: 'TLSv1.2' } as const
    createSecureContext(options)
    return options
  } catch (error) {
    throw new ConfigError(
      `The web UI needs a certificate in ${certificateFile} and its private key in ${keyFile}, both as PEM: ${(error as Error).message}`,
    )
  }
}

function tryOnDisk({ logger }: Context, change: () => void): void {
  try {
    change()
  } catch (error) {
    logger.warn({ error }, "the file with the page's address cannot be written")
  }
}
