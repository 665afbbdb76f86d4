/** fast-check with the seed of this run. By itself, it draws a new seed for each property. */
import { configureGlobal } from 'fast-check'

import { SEED } from './soak.ts'

configureGlobal({ seed: SEED })

export * from 'fast-check'
