import { KafkaError } from '../errors.ts'

/** The compressed data holds more than the caller has room for. The data itself may be correct. */
export class OutputBoundError extends KafkaError {
  constructor(maxBytes: number) {
    super('MESSAGE_TOO_LARGE', `the compressed records hold more than ${maxBytes} bytes`)
  }
}
