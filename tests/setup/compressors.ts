/** Log rotation packs files with these programs. */
import { aptProgram } from './apt-program.ts'

export const xz = aptProgram('xz', 'xz-utils')
export const bzip2 = aptProgram('bzip2')
export const zstd = aptProgram('zstd')
