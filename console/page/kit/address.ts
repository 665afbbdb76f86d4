/** Addresses of views: `#/topics/NAME/TAB?filter=TEXT`. A part of the path may be any text. */

export interface Address {
  readonly path: readonly string[]
  readonly params: URLSearchParams
}

export type Params = Readonly<Record<string, string | number | undefined>>

export function href(path: readonly (string | number)[], params: Params | URLSearchParams = {}): string {
  const pairs = params instanceof URLSearchParams ? [...params] : Object.entries(params)
  const query = String(
    new URLSearchParams(
      pairs.flatMap(([name, value]): [string, string][] =>
        value === undefined ? [] : [[name, String(value)]],
      ),
    ),
  )
  const parts = path.map((part) => encodeURIComponent(String(part).toWellFormed()))
  return `#/${parts.join('/')}${query && `?${query}`}`
}

export function addressOf(hash: string): Address {
  const [, path = '', query = ''] = /^#\/([^?]*)\??(.*)$/s.exec(hash) ?? []
  return { path: path === '' ? [] : path.split('/').map(decoded), params: new URLSearchParams(query) }
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}
