/**
 * Fills in templates with {{fields}}. A template and its values must match exactly: a field without a value and a value
 * without a field are both errors.
 */

/**
 * `name` is for error messages. A value must be one line, like the settings in a unit file. A line whose field has a list is
 * written once for each item.
 */
export function render(
  name: string,
  template: string,
  values: Readonly<Record<string, string | number | readonly string[]>>,
): string {
  const used = new Set<string>()
  const fill = (line: string): string[] => {
    const [whole, field] = /\{\{(\w+)\}\}/.exec(line) ?? []
    if (whole === undefined || field === undefined) return [line]
    const value = Object.hasOwn(values, field) ? values[field] : undefined
    if (value === undefined) throw new Error(`${name}: the field {{${field}}} has no value`)
    if (/[\r\n]/.test(String(value))) throw new Error(`${name}: the value of {{${field}}} has a line break`)
    used.add(field)
    const at = line.indexOf(whole)
    const rests = fill(line.slice(at + whole.length))
    return [value].flat().flatMap((item) => rests.map((rest) => `${line.slice(0, at)}${item}${rest}`))
  }
  const filled = template
    .split('\n')
    .flatMap((line) => fill(line))
    .join('\n')
  const unused = Object.keys(values).filter((field) => !used.has(field))
  if (unused.length > 0) throw new Error(`${name}: no field for the value ${unused.join(', ')}`)
  const left = /\{\{.*?\}\}/.exec(filled)
  if (left !== null) throw new Error(`${name}: ${left[0]} is not a field: fields are {{word}}`)
  return filled
}
