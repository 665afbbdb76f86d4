/** The reporter of jest for `npm test`. For each suite, it sends a line of JSON to pool.ts on file descriptor 3. */
import { writeFileSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import type { Test, TestEvents } from 'jest-runner'

import { cpuSecondsSoFar } from '../support/own-cgroup.ts'
import type { Cost } from './costs.ts'

export interface Result extends Cost {
  readonly suite: string
  readonly passed: number
  /** Each begins with the title of the test. The lines after it give the reason. */
  readonly failures: readonly string[]
  /** The titles include the reason, which `describeWith` adds. */
  readonly skipped: readonly string[]
  /** What the suite has logged, and its failures in full. */
  readonly output: readonly string[]
}

export default class Reporter {
  #cpu = cpuSecondsSoFar()

  onTestFileResult({ path: suite }: Test, found: TestEvents['test-file-success'][1]): void {
    const { passed = [], failed = [], ...others } = Object.groupBy(found.testResults, (test) => test.status)
    const failures = failed.map((test) => [test.fullName, ...test.failureMessages.map(reasonIn)].join('\n'))
    if (found.testExecError) failures.push(`the file could not run\n${reasonIn(found.failureMessage ?? '')}`)
    const result: Result = {
      suite,
      passed: passed.length,
      failures,
      skipped: Object.values(others).flatMap((tests) => tests.map((test) => test.fullName)),
      output: (found.console ?? []).map(({ message }) => message).concat(found.failureMessage || []),
      cpu: cpuSecondsSoFar() - this.#cpu,
      seconds: (found.perfStats.end - found.perfStats.start) / 1000,
    }
    this.#cpu += result.cpu
    writeFileSync(3, `${JSON.stringify(result)}\n`)
  }

  /** Each process would warn about `--forceExit`. */
  onRunComplete(): void {
    console.warn = () => {}
  }
}

/** Returns the message without its stack, shortened if it is long. */
function reasonIn(message: string): string {
  const [said] = stripVTControlCharacters(message).split(/^\s+at /m)
  const lines = said!.split('\n').filter((line) => line.trim() !== '')
  return lines
    .slice(0, 12)
    .map((line) => `    ${line.slice(0, 300)}`)
    .join('\n')
}
