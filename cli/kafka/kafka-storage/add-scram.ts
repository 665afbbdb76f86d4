/** Reads the value of `--add-scram`. Errors never quote a part that may be a password. */
import {
  isScramMechanism,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
} from '../../../common/security/scram.ts'
import { MAX_NAME_BYTES } from '../../../broker/metadata/security-keys.ts'
import type { FirstPassword } from '../../../broker/security/first-users.ts'
import { Refusal } from './refusal.ts'

const FIELDS = ['name', 'password', 'saltedpassword', 'salt', 'iterations']
const FORM = "'SCRAM-SHA-512=[name=alice,password=secret]'"

export function parseAddScram(text: string): FirstPassword {
  const [, mechanism, list = ''] = /^([\w-]+)=\[(.*)\]$/s.exec(text.trim()) ?? []
  if (mechanism === undefined) throw new Refusal(`The value of --add-scram must have the form ${FORM}.`)
  if (!isScramMechanism(mechanism))
    throw new Refusal(`The add-scram mechanism ${mechanism} is not supported.`)
  const fields = fieldsOf(list)
  const name = fields.get('name')
  if (!name) throw new Refusal("You must supply 'name' to add-scram")
  if (Buffer.byteLength(name) > MAX_NAME_BYTES)
    throw new Refusal(`The 'name' of add-scram must have at most ${MAX_NAME_BYTES} bytes.`)
  const [salt, salted] = [bytesOf(fields, 'salt'), bytesOf(fields, 'saltedpassword')]
  const password = fields.get('password') || salted
  if (password === undefined)
    throw new Refusal("You must supply one of 'password' or 'saltedpassword' to add-scram")
  if (password === salted) {
    if (salt === undefined) throw new Refusal("You must supply 'salt' with 'saltedpassword' to add-scram")
    const { bytes } = SCRAM_MECHANISMS[mechanism]
    if (salted.length !== bytes)
      throw new Refusal(
        `The 'saltedpassword' of ${name} has ${salted.length} bytes, but ${mechanism} needs ${bytes}.`,
      )
  }
  return { name, mechanism, password, salt, iterations: iterationsOf(fields, mechanism) }
}

function fieldsOf(list: string): Map<string, string> {
  const pairs = list.split(',').map((part): [string, string] => {
    const [, field = '', value = ''] = /^\s*(\w+)=(.*)$/s.exec(part) ?? []
    if (!FIELDS.includes(field))
      throw new Refusal(
        `Each part of --add-scram must be one of ${FIELDS.join('=, ')}=. A password cannot have a comma.`,
      )
    return [field, value.replace(/^"(.*)"$/s, '$1')]
  })
  return new Map(pairs)
}

function bytesOf(fields: ReadonlyMap<string, string>, field: string): Buffer | undefined {
  const text = fields.get(field)
  if (text === undefined) return undefined
  if (!/^[A-Za-z\d+/]{2,}={0,2}$/.test(text)) throw new Refusal(`The '${field}' of add-scram must be Base64.`)
  return Buffer.from(text, 'base64')
}

function iterationsOf(fields: ReadonlyMap<string, string>, mechanism: string): number | undefined {
  const text = fields.get('iterations')
  if (text === undefined) return undefined
  if (!/^\d+$/.test(text)) throw new Refusal(`Failed to parse iterations count: ${text}`)
  const count = Number(text)
  if (count >= MIN_ITERATIONS && count <= MAX_ITERATIONS) return count
  const bound = count < MIN_ITERATIONS ? `>= ${MIN_ITERATIONS}` : `<= ${MAX_ITERATIONS}`
  throw new Refusal(
    `The 'iterations' value must be ${bound} for add-scram using ${mechanism.replaceAll('-', '_')}`,
  )
}
