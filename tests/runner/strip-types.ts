/** jest's transform. It removes types as Node does when it runs the sources, so lines and columns stay the same. */
import { stripTypeScriptTypes } from 'node:module'

export default {
  process: (source: string): { code: string } => ({ code: stripTypeScriptTypes(source) }),
}
