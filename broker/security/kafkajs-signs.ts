/**
 * Tells kafkajs from Java before 2.4. Neither sends its name.
 *
 * Java begins each connection with ApiVersions, and numbers its requests across connections. kafkajs asks only on its
 * first connection, with correlation id 0. The id is higher if that connection broke and was opened again. But kafkajs
 * then sends Metadata v6 on it, and Java from 2.1 on sends a later version.
 */
import { ApiVersions } from '../../common/protocol/apis/api-versions.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'

const METADATA_VERSION_OF_KAFKAJS = 6

/** What the requests of one connection have shown. */
export class KafkajsSigns {
  #hasContinuedIds = false
  #hasItsMetadata = false

  note({
    apiKey,
    apiVersion,
    correlationId,
  }: Record<'apiKey' | 'apiVersion' | 'correlationId', number>): void {
    if (apiKey === ApiVersions.key) this.#hasContinuedIds = correlationId > 0
    else if (apiKey === Metadata.key) this.#hasItsMetadata = apiVersion === METADATA_VERSION_OF_KAFKAJS
  }

  get mayBeKafkajs(): boolean {
    return !this.#hasContinuedIds || this.#hasItsMetadata
  }
}
