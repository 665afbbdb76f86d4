/** git for tests, without the settings of the user who runs them. */
import { execFileSync } from 'node:child_process'

const ENVIRONMENT = {
  GIT_CONFIG_GLOBAL: '/dev/null',
  GIT_CONFIG_SYSTEM: '/dev/null',
  GIT_AUTHOR_NAME: 'test',
  GIT_AUTHOR_EMAIL: 'test@example.com',
  GIT_COMMITTER_NAME: 'test',
  GIT_COMMITTER_EMAIL: 'test@example.com',
}

let seconds = 1_700_000_000

/** Each call is a minute after the one before, so commits are in the order of their times. */
export function git(folder: string, ...words: readonly string[]): string {
  const env = { ...process.env, ...ENVIRONMENT, GIT_COMMITTER_DATE: `${(seconds += 60)} +0000` }
  return execFileSync('git', ['-C', folder, ...words], { env, encoding: 'utf8', stdio: 'pipe' }).trim()
}

export function commitAll(folder: string): void {
  git(folder, 'add', '--all')
  git(folder, 'commit', '--allow-empty', '--message', 'Change the cluster')
}
