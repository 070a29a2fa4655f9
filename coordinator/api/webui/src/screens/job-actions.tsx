import { path, write } from '../lib/api'
import type { Job } from '../lib/types'
import { Ask } from '../ui/ask'

// JobActions shows the action that is available in a job's current state.
export function JobActions({ job }: { job: Job }) {
  if (job.status === 'running' || job.status === 'pending') {
    return (
      <Ask
        label="Stop"
        of={job.id}
        bad
        title={`Stop ${job.id}?`}
        text="The job's tasks are stopped. Completed work is kept, and a retry resumes from there."
        fields={[{ name: 'reason', label: 'Reason', optional: true }]}
        run={({ reason }) => write(path('jobs', job.id, 'stop'), { reason })}
      />
    )
  }
  return job.retryable ? <Retry job={job.id} /> : null
}

export function Retry({ job }: { job: string }) {
  return (
    <Ask
      label="Retry"
      of={job}
      title={`Retry ${job}?`}
      text="The job resumes its unfinished work. Stages that succeeded do not run again."
      run={() => write(path('jobs', job, 'retry'))}
    />
  )
}
