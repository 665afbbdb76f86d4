/**
 * In jest's sandbox, each use of a global such as `Math` calls a proxy, which V8 cannot optimize. Constants of the same names avoid
 * that. `Date`, timers and others that tests replace stay as they are.
 */
import { runInContext } from 'node:vm'
import { TestEnvironment } from 'jest-environment-node'

const NAMES = `Array, ArrayBuffer, BigInt, Boolean, Buffer, DataView, Error, Float64Array, Int32Array, JSON, Map, Math, Number, Object,
  Promise, Reflect, Set, String, Symbol, Uint8Array, Uint16Array, Uint32Array`

export default class extends TestEnvironment {
  override async setup(): Promise<void> {
    await super.setup()
    runInContext(`const { ${NAMES} } = globalThis`, this.getVmContext()!)
  }
}
