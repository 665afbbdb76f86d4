/** Built-in converters and transforms by their short names. */
import { CONVERTERS } from '../../../connect/convert/converters.ts'
import type { Value } from '../../../connect/plugin/data.ts'
import type {
  Codec,
  Converter,
  ConverterContext,
  Plugin,
  Transform,
} from '../../../connect/plugin/plugins.ts'
import { settingsOf } from '../../../connect/plugin/read-settings.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import { TRANSFORMS } from '../../../connect/transform/transforms.ts'

export const DATA_PLUGINS = [...CONVERTERS, ...TRANSFORMS]

export function pluginNamed(short: string): Plugin {
  return DATA_PLUGINS.find(({ name }) => name!.endsWith(`.${short}`))!
}

export function codecOf(name: string, properties: Properties = {}, part: 'key' | 'value' = 'value'): Codec {
  const plugin = pluginNamed(name) as Converter
  return plugin.create(settingsOf(plugin, properties), part)
}

export function transformOf(name: string, properties: Properties = {}): ReturnType<Transform['create']> {
  const plugin = pluginNamed(name) as Transform
  return plugin.create(settingsOf(plugin, properties))
}

/** Plain JSON as a built-in sink gets it. */
export function exactJson(
  text: string,
  context: Partial<ConverterContext> = { keepsDigits: true },
  properties: Properties = {},
): Value {
  const plugin = pluginNamed('JsonConverter') as Converter
  const codec = plugin.create(settingsOf(plugin, properties), 'value', context as ConverterContext)
  return codec.decode(Buffer.from(text), 'topic').value
}
