import { plural } from '../lib/format'
import type { ComparedRun } from '../lib/types'
import { Detail } from '../ui/clamp'
import { JobName } from './job-name'

// SkippedRuns lists the runs that trained no model. They are collapsed, because most nightly runs may be among them.
export function SkippedRuns({ runs }: { runs: ComparedRun[] }) {
  if (runs.length === 0) return null
  return (
    <details>
      <summary>Not ranked: {plural(runs.length, 'run')} skipped the training</summary>
      <ul class="items">
        {runs.map((r) => (
          <li key={r.id}>
            <div>
              <JobName id={r.id} nickname={r.nickname} />
              <Detail>{r.result_note}</Detail>
            </div>
          </li>
        ))}
      </ul>
    </details>
  )
}
