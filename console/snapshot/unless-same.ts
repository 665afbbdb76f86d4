/** Repeats a request, and decodes only a response that differs from the last. Comparing bytes takes a hundredth of the time. */
import type { Body, Connection, RequestOptions } from '../../client/connection.ts'
import { ByteReader } from '../../common/protocol/reader.ts'
import type { AnyApi, DecodedResponse } from '../../common/protocol/schema.ts'

const SAME = {}

export class UnlessSame<A extends AnyApi> {
  readonly #api: A
  #last: Buffer | undefined

  constructor(api: A) {
    const decode = (version: number, reader: ByteReader): object => {
      const bytes = reader.bytes(reader.remaining)
      if (this.#last?.equals(bytes)) return SAME
      const response = api.response.decode(version, new ByteReader(bytes))
      this.#last = bytes
      return response
    }
    this.#api = { ...api, response: { ...api.response, decode } }
  }

  /** Undefined if the response is the same as the last. */
  async ask(
    broker: Connection,
    body: Body<A>,
    options: RequestOptions,
  ): Promise<DecodedResponse<A> | undefined> {
    const response = await broker.request(this.#api, body, options)
    return response === SAME ? undefined : response
  }
}
