/** IPv4 address ranges in CIDR notation (RFC 4632): "10.20.0.0/16". */
import net from 'node:net'

/** Returns why the text is not an IPv4 range. Undefined if it is one. */
export function cidrProblem(text: string): string | undefined {
  const [address, prefix, ...rest] = text.split('/')
  if (address === undefined || prefix === undefined || rest.length > 0 || !net.isIPv4(address)) {
    return `"${text}" is not an IPv4 range such as 203.0.113.0/24${net.isIPv4(text) ? `; for this one address write ${text}/32` : ''}`
  }
  if (!/^\d{1,2}$/.test(prefix) || Number(prefix) > 32) return `"${text}": the prefix length must be 0 to 32`
  const base = baseOf(text)
  if (base !== numberOf(address))
    return `"${text}" has host bits set; the range is ${addressOf(base)}/${prefix}`
  return undefined
}

/** `aws.clientsFrom` takes these in the place of ranges. */
export function isSecurityGroup(text: string): boolean {
  return /^sg-([\da-f]{8}|[\da-f]{17})$/.test(text)
}

/**
 * No organization has a network of more than 2^24 addresses. Ranges such as half of the internet only serve to get around a
 * check.
 */
export function isAnywhere(range: string): boolean {
  return Number(range.split('/')[1]) < 8
}

/** Returns the `index`-th subnet of a range, with a prefix of `prefix` bits: "10.20.2.0/24". */
export function subnetOf(range: string, prefix: number, index: number): string {
  return `${addressOf(baseOf(range) + index * 2 ** (32 - prefix))}/${prefix}`
}

/** Returns the `index`-th address of a range. */
export function hostOf(range: string, index: number): string {
  return addressOf(baseOf(range) + index)
}

/** Whether each address of the range is in one of the others. */
export function isCovered(range: string, others: readonly string[]): boolean {
  let next = baseOf(range)
  for (const other of others.toSorted((a, b) => baseOf(a) - baseOf(b)))
    if (baseOf(other) <= next) next = Math.max(next, baseOf(other) + sizeOf(other))
  return next >= baseOf(range) + sizeOf(range)
}

function sizeOf(range: string): number {
  return 2 ** (32 - Number(range.split('/')[1]))
}

function baseOf(range: string): number {
  const size = sizeOf(range)
  return Math.floor(numberOf(range.split('/')[0]!) / size) * size
}

function numberOf(address: string): number {
  return address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
}

function addressOf(value: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(value / 2 ** shift) % 256).join('.')
}
