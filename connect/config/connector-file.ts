/** Reads a connector as people write it: as properties, as flat JSON, or as the body of `POST /connectors`. */
import { ConfigError } from '../../common/properties/config-error.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import { parseJson, parseNumbersBy } from '../convert/json-text.ts'
import type { Properties } from '../plugin/settings.ts'
import { type Target, withoutNulls } from '../store/configs.ts'

export interface NewConnector {
  readonly name: string
  readonly properties: Properties
  readonly target?: Target | undefined
}

const TARGETS = new Map<string, Target>([
  ['RUNNING', 'STARTED'],
  ['PAUSED', 'PAUSED'],
  ['STOPPED', 'STOPPED'],
])
/** People save the answer of `GET /connectors/NAME`, and send it again. It has the last two. */
const FIELDS = ['name', 'config', 'initial_state', 'tasks', 'type']

/** This function and the others throw a ConfigError. */
export function connectorOfFile(text: string): NewConnector {
  if (isJsonAfterComment(text))
    throw new ConfigError('The file is JSON with a comment at its top. JSON has no comments, so remove it.')
  if (!text.trimStart().startsWith('{'))
    return connectorOf({ config: Object.fromEntries(parseProperties(text)) })
  const json = objectOf(configOf(text), 'The file')
  return connectorOf(typeof json['config'] === 'object' ? json : { config: json })
}

export function isJsonAfterComment(text: string): boolean {
  const rest = text.replace(/^(?:\s*(?:(?:#|\/\/).*|\/\*[^]*?\*\/))+/, '')
  return rest !== text && rest.trimStart().startsWith('{')
}

export function connectorOf(body: unknown): NewConnector {
  const fields = objectOf(body, 'A connector')
  const unknown = Object.keys(fields).find((field) => !FIELDS.includes(field))
  if (unknown !== undefined)
    throw new ConfigError(
      `Unrecognized field "${unknown}". A connector has the form {"name": "…", "config": {…}}.`,
    )
  const config = withoutNulls(keysOf(fields['config']))
  const { name, state } = keysOf({
    name: fields['name'] ?? config['name'] ?? '',
    state: fields['initial_state'] ?? null,
  })
  const target = state ? TARGETS.get(state.toUpperCase()) : undefined
  if (state && target === undefined)
    throw new ConfigError(`initial_state is ${state}. It must be RUNNING, PAUSED or STOPPED.`)
  return { ...named(name!, config), target }
}

export function named(given: string, config: Properties): NewConnector {
  const name = given.trim()
  if ((config['name']?.trim() ?? name) !== name)
    throw new ConfigError(
      `Connector name configuration (${config['name']}) doesn't match connector name in the URL (${name})`,
    )
  return { name, properties: { ...config, name } }
}

/** Numbers and booleans become text. */
export function keysOf(json: unknown): Record<string, string | null> {
  const pairs = Object.entries(objectOf(json, 'The config')).map(([key, value]) => {
    if (value === null) return [key, null] as const
    if (typeof value !== 'object') return [key, (value as string | number | boolean).toString()] as const
    const advice =
      key === 'config' ? 'This call takes only what is inside "config".' : 'Write a list as "a,b".'
    throw new ConfigError(`The value of ${key} must be a string, a number or a boolean. ${advice}`)
  })
  return Object.fromEntries(pairs)
}

export function objectOf(json: unknown, what: string): Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    throw new ConfigError(`${what} must be a JSON object.`)
  return json as Record<string, unknown>
}

export function jsonOf(text: string): unknown {
  try {
    return parseJson(text)
  } catch (cause) {
    throw new ConfigError((cause as Error).message, { cause })
  }
}

/** Reads JSON with the keys of a connector. */
export function configOf(text: string): unknown {
  return jsonOf(text) && parseNumbersBy(asTyped, text)
}

/** The values of keys are texts, so 1.10 keeps its zero. */
export function asTyped(_number: number, source: string): string {
  return source
}
