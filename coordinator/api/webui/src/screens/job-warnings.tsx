import { warningsOf } from '../lib/jobs'
import type { Job } from '../lib/types'

// Warnings shows the warnings of a job.
export function Warnings({ job }: { job: Job }) {
  return (
    <>
      {warningsOf(job).map((text) => (
        <p key={text} class="note wait">
          <strong>Warning:</strong> {text}
        </p>
      ))}
    </>
  )
}
