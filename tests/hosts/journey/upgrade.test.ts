/** The part of the journey that each commit runs: from the last release to today's, and back. */
import { describeJourney } from './journey.ts'

await describeJourney(({ stage, rollBack }) => {
  stage('rollback brings back the last release', rollBack)
})
