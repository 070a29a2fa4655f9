import { useState } from 'preact/hooks'
import { path } from '../lib/api'
import { useOnce } from '../lib/live'
import type { Job } from '../lib/types'
import { Copy, Loaded } from '../ui/hint'
import { Scroll } from '../ui/scroll'

// JobFile shows a job's file without its empty and default settings, or as it is stored.
export function JobFile({ job }: { job: Job }) {
  const [isFull, setFull] = useState(false)
  const short = useOnce<Job>(`${path('jobs', job.id)}?omit_defaults=true&stages=1`, job.spec)
  return (
    <Loaded live={isFull ? { value: job } : short}>
      {({ spec }) => (
        <section>
          <div class="title">
            <h2>Job file</h2>
            <Copy text={spec} />
            <span class="actions">
              <button type="button" onClick={() => setFull(!isFull)}>
                {isFull ? 'Hide defaults' : 'Show full file'}
              </button>
            </span>
          </div>
          <Scroll label="Job file">
            <pre class="whole">{spec}</pre>
          </Scroll>
        </section>
      )}
    </Loaded>
  )
}
