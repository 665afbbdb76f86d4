/** Sends a single request to given brokers, over a connection of its own. It never asks other brokers, and never tries twice. */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'
import { parseAddress } from '../../client/address.ts'
import { Connection } from '../../client/connection.ts'
import type { Route } from './broker-route.ts'

const CLIENT_ID = 'brokerkit-admin'

/** Asks one broker after another until one answers. Each broker has `timeoutMs`. If none answers, the error has each one's reason. */
export async function requestOfAny<A extends AnyApi>(
  { bootstrap, tls }: Route,
  api: A,
  request: RequestToSend<A>,
  timeoutMs: number,
): Promise<DecodedResponse<A>> {
  const settings = { clientId: CLIENT_ID, tls, connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs }
  const reasons: string[] = []
  for (const address of bootstrap) {
    const connection = new Connection(parseAddress(address), settings)
    try {
      return await connection.request(api, request)
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      reasons.push(error.text.replace(/\.$/, ''))
    } finally {
      connection.close()
    }
  }
  throw new Error(`no broker answers: ${reasons.join('; ')}`)
}
