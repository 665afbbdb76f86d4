/** One version of a listener's TLS: its certificate, its authorities, and its checks of the other side. */
import { constants, type X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { type Duplex, duplexPair } from 'node:stream'
import {
  checkServerIdentity,
  connect,
  type ConnectionOptions,
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
  TLSSocket,
} from 'node:tls'
import type { Config } from '../../config/config.ts'
import { ConfigError } from '../../../common/properties/config-error.ts'
import type { ListenerConfig } from '../../config/listeners.ts'
import type { TlsInfo } from '../../../common/protocol/connection-info.ts'
import { cipherOptions } from '../../../common/security/ciphers.ts'
import { whyRefused } from '../../../common/security/weak-keys.ts'
import { sendAlert } from './alert.ts'
import { HandshakeError, problemOf } from './problems.ts'
import { type Keystore, readKeystore, readTruststore } from '../../../common/security/keystores.ts'

/**
 * Node's `tls.Server` verifies clients by this call. That class is of no use here: it hides the certificate that it
 * refuses, and it cannot trust an intermediate authority alone.
 */
interface Verifying {
  readonly ssl: { verifyError(): Error | null }
}

export class TlsContext {
  readonly chain: Keystore['chain']
  readonly trusted: readonly X509Certificate[]
  readonly #secureContext: SecureContext
  readonly #clientAuth: 'required' | 'requested' | 'none'
  /** Set on the listener that accepts only brokers. */
  readonly #brokerName: RegExp | undefined
  readonly #checksAddress: boolean
  readonly #isInterBroker: boolean

  /** Rejects with ConfigError. */
  static async load(config: Config, listener: ListenerConfig): Promise<TlsContext> {
    const settings = config.ofListener(listener.name)
    const keystore = await readKeystore(settings)
    if (keystore === undefined)
      throw new ConfigError(
        `listener ${listener.name} uses TLS and has no certificate; set ssl.keystore.location`,
      )
    return new TlsContext(config, listener, keystore, await readTruststore(settings))
  }

  private constructor(
    config: Config,
    listener: ListenerConfig,
    { key, chain }: Keystore,
    trusted: readonly X509Certificate[] | undefined,
  ) {
    const { name } = listener
    const settings = config.ofListener(name)
    this.chain = chain
    this.trusted = trusted ?? []
    this.#clientAuth = config.clientAuthOf(listener)
    this.#brokerName = config.isForBrokersOnly(name)
      ? patternOf(config.get('inter.broker.certificate.name')!)
      : undefined
    this.#checksAddress = settings.get('ssl.endpoint.identification.algorithm') !== ''
    this.#isInterBroker = name === config.interBrokerListener
    const isMutual = this.#clientAuth !== 'none'
    // Without a truststore, every public authority could issue the certificate of a user.
    if (isMutual && trusted === undefined)
      throw new ConfigError(
        `listener ${name} asks clients for certificates and trusts no CA; set ssl.truststore.location`,
      )
    const ciphers = cipherOptions(settings)
    try {
      this.#secureContext = createSecureContext({
        ...ciphers,
        key: key.export({ type: 'pkcs8', format: 'pem' }),
        cert: chain.join(''),
        ca: trusted?.map(String),
        // Java trusts every certificate of a truststore, not only roots.
        allowPartialTrustChain: true,
        sessionIdContext: 'broker',
        // A resumed session would skip the check of a certificate that has expired since.
        secureOptions: constants.SSL_OP_NO_RENEGOTIATION | (isMutual ? constants.SSL_OP_NO_TICKET : 0),
      })
    } catch (error) {
      throw new ConfigError(`OpenSSL refuses the keystore of listener ${name}: ${whyRefused(error as Error)}`)
    }
  }

  /**
   * Does the server's side of a handshake, and calls `done` once. The caller closes the connection after a failure.
   * A TCP socket hands its descriptor to OpenSSL, so encrypted bytes never pass through JavaScript.
   */
  accept(raw: Duplex, done: (result: TlsInfo | HandshakeError) => void): TLSSocket {
    const socket = new TLSSocket(raw, {
      isServer: true,
      secureContext: this.#secureContext,
      requestCert: this.#clientAuth !== 'none',
      rejectUnauthorized: this.#clientAuth === 'required',
    })
    let report: typeof done | undefined = done
    const settle: typeof done = (result) => {
      const first = report
      report = undefined
      first?.(result)
    }
    socket.once('secure', () => {
      const result = this.#verify(socket)
      if (result instanceof HandshakeError) sendAlert(socket, result.problem)
      settle(result)
    })
    socket.once('end', () => settle(new HandshakeError('hung up')))
    // This event also brings the errors after the handshake, which would leave the socket open.
    socket.on('_tlsError', (error: Error) => {
      settle(problemOf(error))
      socket.destroy()
    })
    return socket
  }

  #verify(socket: TLSSocket): TlsInfo | HandshakeError {
    const certificate = socket.getPeerX509Certificate()
    if (certificate === undefined)
      return this.#clientAuth === 'required'
        ? new HandshakeError('no certificate')
        : { certificate, isBroker: false }
    const error = (socket as TLSSocket & Verifying).ssl.verifyError()
    if (error !== null) return problemOf(error, certificate)
    if (this.#brokerName === undefined) return { certificate, isBroker: false }
    return this.#isBroker(certificate.toLegacyObject())
      ? { certificate, isBroker: true }
      : new HandshakeError('not a broker', { certificate })
  }

  /** A subject with several common names has an array here. */
  #isBroker({ subject }: Partial<PeerCertificate>): boolean {
    return typeof subject?.CN === 'string' && this.#brokerName?.test(subject.CN) === true
  }

  /** Does the client's side of a handshake with another broker. Nothing is sent before that broker is verified. */
  connect(raw: Duplex, host: string): TLSSocket {
    const socket = connect({
      ...this.#clientOptions(this.#checksAddress),
      socket: raw,
      host,
      ...(isIP(host) === 0 && { servername: host }),
    })
    socket.cork()
    socket.once('secureConnect', () => socket.uncork())
    // Node leaves the socket open after some errors. `destroy` may emit `close` at once, before others get the error.
    return socket.on('error', () => process.nextTick(() => socket.destroy()))
  }

  /** A broker's name replaces the check of its address. So a broker can move before it has a new certificate. */
  #clientOptions(checksAddress: boolean): ConnectionOptions {
    return {
      secureContext: this.#secureContext,
      rejectUnauthorized: true,
      checkServerIdentity: (host, certificate) => {
        if (this.#brokerName === undefined)
          return checksAddress ? checkServerIdentity(host, certificate) : undefined
        return this.#isBroker(certificate)
          ? undefined
          : new Error('the common name does not match inter.broker.certificate.name')
      },
    }
  }

  /** Tries a handshake in memory, as another broker with the same settings would. Returns why it fails. */
  async whyBrokersFail(): Promise<string | undefined> {
    if (!this.#isInterBroker) return undefined
    const [near, far] = duplexPair()
    const { promise, resolve } = Promise.withResolvers<string | undefined>()
    const server = this.accept(far, (result) => {
      if (result instanceof HandshakeError) resolve(result.message)
      else server.write('.')
    })
    const client = connect({ ...this.#clientOptions(false), socket: near })
    client.on('data', () => resolve(undefined)).on('error', (error: Error) => resolve(error.message))
    const reason = await promise
    client.destroy()
    server.destroy()
    return reason
  }
}

/** A * stands for any text. */
function patternOf(name: string): RegExp {
  return new RegExp(`^${name.replaceAll(/[^\w*]/g, '\\$&').replaceAll('*', '.*')}$`)
}
