/** Makes this process a mirror, until SIGTERM or SIGINT. The log goes to stdout as JSON lines. */
import type { RequestListener } from 'node:http'

import { readClientProperties } from '../client/properties-file.ts'
import { askedName, isOwnName } from '../common/http/host.ts'
import { serve } from '../common/http/server.ts'
import { MIRROR_PORT } from '../common/mirror.ts'
import { ConfigError } from '../common/properties/config-error.ts'
import { createLogger } from '../common/runtime/logger.ts'
import { type RunningMirror, startMirror } from './service.ts'
import { optionsOf } from './settings.ts'

const MAX_CONNECTIONS = 32

/** Exits with 1 if the start fails. */
export async function runMirror(file: string | undefined): Promise<void> {
  try {
    if (file === undefined) throw new ConfigError('It needs the path of its properties file.')
    const [keys, logger] = [readClientProperties(file), createLogger('info')]
    const mirror = startMirror({ ...(await optionsOf(keys)), logger })
    const place = { host: '127.0.0.1', port: keys.integer('port') ?? MIRROR_PORT }
    const { port } = await serve(place, { maxConnections: MAX_CONNECTIONS }, routesOf(mirror))
    for (const signal of ['SIGTERM', 'SIGINT'])
      process.once(signal, () => void mirror.stop().then(() => process.exit(0)))
    logger.info({ port }, 'the mirror runs')
  } catch (error) {
    const { code, message, stack } = error as NodeJS.ErrnoException
    const isPlain = error instanceof ConfigError || error instanceof RangeError || code !== undefined
    process.stderr.write(`The mirror cannot start. ${isPlain ? message : stack}\n`)
    process.exit(1)
  }
}

function routesOf(mirror: RunningMirror): RequestListener {
  return ({ url, headers }, response) => {
    const answer = (code: number, body: object): void =>
      void response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body))
    if (!isOwnName(askedName(headers)))
      return answer(403, { message: 'The mirror answers only for 127.0.0.1.' })
    if (url === '/health') return answer(200, {})
    if (url !== '/status') return answer(404, { message: 'The mirror serves /health and /status.' })
    const status = mirror.status()
    return answer(status ? 200 : 503, status ?? { message: 'The mirror has not read its notes yet.' })
  }
}
