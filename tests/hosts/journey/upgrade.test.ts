/** The part of the journey that each commit runs: from the last release to today's, and back. */
import { LAST_RELEASE } from '../../support/former-release.ts'
import { describeJourney } from './journey.ts'

await describeJourney(LAST_RELEASE, ({ stage, rollBack }) => {
  stage('rollback brings back the last release', rollBack)
})
