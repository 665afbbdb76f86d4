/** The address of a broker, and its text form `host:port`. */

export interface Address {
  readonly host: string
  readonly port: number
}

const ADDRESS = /^(?:\w+:\/\/)?(?:\[([^\s\]]+)\]|([^\s/[\]]+)):(\d{1,5})$/
const MAX_PORT = 65_535

/** Reads "10.0.1.11:9092", "[fd00::1]:9092" or "PLAINTEXT://kafka:9092". Throws a RangeError for other text. */
export function parseAddress(text: string): Address {
  const [, inBrackets, name, port] = ADDRESS.exec(text.trim()) ?? []
  if (port === undefined || Number(port) > MAX_PORT)
    throw new RangeError(`"${text}" is not the address of a broker. Write host:port, such as localhost:9092.`)
  return { host: inBrackets ?? name!, port: Number(port) }
}

export function addressText({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
