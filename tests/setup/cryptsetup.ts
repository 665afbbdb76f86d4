/** cryptsetup formats volumes and checks keys even on a kernel without dm-crypt. */
import { aptProgram } from './apt-program.ts'

export const cryptsetup = aptProgram('cryptsetup', 'cryptsetup-bin')
