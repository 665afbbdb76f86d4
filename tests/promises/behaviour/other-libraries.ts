/** The examples of docs/schemas.md and docs/test-broker.md. They end by themselves. */
import { Manual } from './manuals.ts'
import { outputOf, type Scenarios } from './trial.ts'

/** This checkout has no vitest. */
const VITEST = `import { expect } from 'expect'; import { after as onTestFinished, test } from 'node:test'`

/** Each example of the page goes on from the one before. */
export function schemasScenarios(folder: string): Scenarios {
  const { examples } = new Manual(folder, 'schemas')
  return {
    async schemas(trial) {
      const output = await outputOf(trial.start(...examples, 'cluster.close()'))
      return { ...output, stored: (await trial.read('orders')).map(({ value }) => value!.toString('hex')) }
    },
  }
}

/** The first line of each example names its file. */
export function testingScenarios(folder: string): Scenarios {
  const scenarios: Scenarios = {}
  for (const code of new Manual(folder, 'test-broker').examples) {
    const file = /^\/\/ (\S+)/.exec(code)![1]!
    scenarios[file] = async (trial) => {
      trial.save(file, code.replace(/^import .* from 'vitest'/m, VITEST))
      const runner = file.startsWith('jest')
        ? ['node_modules/jest/bin/jest.js', '--cacheDirectory=cache']
        : []
      await outputOf(trial.node(...runner, file))
      return { passes: true }
    }
  }
  return scenarios
}
