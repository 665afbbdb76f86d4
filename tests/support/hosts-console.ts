/** The consoles of test hosts, as an operator reaches them: through the command line, and through the tunnel of `ui`. */
import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import path from 'node:path'
import { createInterface } from 'node:readline'

import { execa } from 'execa'

import type { Call } from '../../console/api/call.ts'
import { live, type Overview } from '../../console/api/cluster.ts'
import { logIn } from '../../console/api/session.ts'
import type { ProvisionedHosts } from './provisioned-hosts.ts'
import { waitUntil } from './wait-until.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const PATIENCE_MS = 120_000

/** A browser with its cookie. It takes any certificate. */
export class PageVisitor {
  readonly #url: URL
  #cookie = ''

  constructor(url: string) {
    this.#url = new URL(url)
  }

  /** Resolves to the answer, or to the first item of a stream. Rejects with the console's message. */
  async call<In, Out>({ name }: Call<In, Out, 'call' | 'stream'>, input: In): Promise<Out> {
    const request = (this.#url.protocol === 'https:' ? https : http).request(
      new URL(`api/${name}`, this.#url),
      {
        method: 'POST',
        headers: { 'content-type': 'application/json', origin: this.#url.origin, cookie: this.#cookie },
        agent: false,
        rejectUnauthorized: false,
        signal: AbortSignal.timeout(30_000),
      },
    )
    try {
      const [response] = (await once(request.end(JSON.stringify(input)), 'response')) as [
        http.IncomingMessage,
      ]
      this.#cookie = response.headers['set-cookie']?.[0]?.split(';')[0] ?? this.#cookie
      let text = ''
      for await (const piece of response.setEncoding('utf8'))
        if ((text += piece as string).includes('\n')) break
      if (response.statusCode === 200) return JSON.parse(text.split('\n')[0]!) as Out
      throw new Error(text)
    } finally {
      request.on('error', () => {}).destroy()
    }
  }

  /** Waits until the page shows exactly these nodes as up, and has read all topics and groups. */
  async waitForNodes(...ids: readonly number[]): Promise<Overview> {
    let seen: unknown
    const shows = async (): Promise<boolean> => {
      const { overview } = await this.call(live, {}).catch((error: Error) => ({
        overview: void (seen = error.message),
      }))
      seen = overview ?? seen
      const up = overview?.nodes.filter(({ brokers }) => brokers.every(({ isUp }) => isUp))
      return (
        overview?.isComplete === true &&
        overview.unreachable === null &&
        up?.map(({ id }) => id).join() === ids.join()
      )
    }
    await waitUntil(shows, `the page shows node ${ids.join(', ')}`, PATIENCE_MS).catch((error: Error) => {
      throw new Error(`${error.message}; but ${JSON.stringify(seen)}`)
    })
    return seen as Overview
  }
}

export interface OpenPage {
  /** Has logged in with the link. */
  readonly visitor: PageVisitor
  readonly link: string
  /** The node that served the page first. */
  readonly node: number
  /** Presses Ctrl+C, and resolves to the exit code. */
  close(): Promise<number | null>
}

/** Runs `ui`, and follows its link. */
export async function openPage(trial: ProvisionedHosts): Promise<OpenPage> {
  const child = trial.startCommandLine('ui', '--json')
  const ended = once(child, 'exit') as Promise<[number | null]>
  const close = async (): Promise<number | null> => {
    child.kill('SIGINT')
    return (await ended)[0]
  }
  try {
    const [line] = (await once(createInterface({ input: child.stdout! }), 'line')) as [string]
    const { url, link, node } = JSON.parse(line) as { url?: string; link: string; node: number }
    if (url === undefined) throw new Error(line)
    const visitor = new PageVisitor(url)
    await visitor.call(logIn, { link: link.split('#link=')[1]! })
    return { visitor, link, node, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Expects that the page shows these nodes, and closes it again. */
export async function lookAtPage(trial: ProvisionedHosts, ...ids: readonly number[]): Promise<Overview> {
  const page = await openPage(trial)
  try {
    return await page.visitor.waitForNodes(...ids)
  } finally {
    await page.close()
  }
}

/** Runs a verb that reads a secret from standard input. */
export function withSecret(
  trial: ProvisionedHosts,
  secret: string,
  ...words: readonly string[]
): Promise<{ exitCode?: number; stdout: string; stderr: string }> {
  return execa(process.execPath, trial.commandLineOf(ROOT, ...words), { input: `${secret}\n`, reject: false })
}
