/** Built-in converters and transforms by their short names. */
import { CONVERTERS } from '../../../connect/convert/converters.ts'
import type { Codec, Converter, Plugin, Transform } from '../../../connect/plugin/plugins.ts'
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
