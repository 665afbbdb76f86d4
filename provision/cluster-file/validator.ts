/** Loading ajv and compiling a schema take longer than the rest of most commands. So compile a schema at its first use. */
import { createRequire } from 'node:module'

import type * as Library from 'ajv'

/** A command runs a validator only a few times, and the schemas are our own. Strict mode still refuses an unknown keyword. */
const FAST_COMPILE = { meta: false, validateSchema: false, code: { optimize: false } }

export function compileSchema<T>(schema: object, options: Library.Options): Library.ValidateFunction<T> {
  const { Ajv } = createRequire(import.meta.filename)('ajv') as typeof Library
  return new Ajv({ ...FAST_COMPILE, ...options }).compile<T>(schema)
}
