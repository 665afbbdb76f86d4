/** A runbook finishes a copy of the records with rsync. */
import { aptProgram } from './apt-program.ts'

export const rsync = aptProgram('rsync')
