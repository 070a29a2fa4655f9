import { path } from '../lib/api'
import type { Dataset, Lineage } from '../lib/datasets'
import type { DataCheck } from '../lib/findings'
import { plural } from '../lib/format'
import { useOnce } from '../lib/live'
import { link } from '../lib/route'
import type { Job } from '../lib/types'
import { Clamp, Detail } from '../ui/clamp'
import { State } from '../ui/state'
import { LeftOutTable } from './left-out'

// datasetOf returns the ID of the dataset that a job trained on, or else the dataset that it read.
export function datasetOf(job: Job): string | undefined {
  const named = (job.stages ?? []).map((s) => s.outputs?.dataset ?? s.resolved?.dataset)
  return named.findLast((id) => /^[0-9a-f]{64}$/.test(id ?? ''))
}

// JobData shows the data that a job read, the excluded data, and the data quality checks.
export function JobData({ job, checks }: { job: Job; checks: DataCheck[] | undefined }) {
  const d = job.result.dataset
  const id = datasetOf(job)
  // A row's location may identify a student, so show only the locations in the dataset's lineage. The API
  // filters those by the user's permissions.
  const lineage = useOnce<Lineage>(id && d?.left_out ? path('datasets', id, 'lineage') : undefined).value
  const allowed = lineage?.origin?.left_out?.map((l) => l.at) ?? []
  const kept = useOnce<Dataset>(id && d && id !== d.id ? path('datasets', id) : undefined).value?.events
  if (!d && !id && !checks) return null
  return (
    <section>
      <div class="title">
        <h2>Data</h2>
        <span class="actions">{id && <a href={link(['data', id])}>View dataset</a>}</span>
      </div>
      {d?.students ? (
        <p>
          Read {d.answers ? plural(d.answers, 'answer') : plural(d.events, 'event')}
          {d.answers && d.answers !== d.events ? ` (${plural(d.events, 'event')})` : ''} from{' '}
          {plural(d.students, 'student')} on {plural(d.skills, 'skill')}.
          {kept && kept !== d.events ? ` After validation, the dataset has ${plural(kept, 'event')}.` : ''}
        </p>
      ) : null}
      {d && (
        <LeftOutTable
          rows={d.left_out?.map((l) => ({ ...l, at: l.at && allowed.includes(l.at) ? l.at : '' }))}
        />
      )}
      {checks && <Checks checks={checks} />}
    </section>
  )
}

const order = ['failed', 'warned', 'noted']

// Checks lists the checks that found a problem. The other checks are collapsed.
function Checks({ checks }: { checks: DataCheck[] }) {
  const found = order.flatMap((status) => checks.filter((c) => c.status === status))
  const others = checks.filter((c) => !order.includes(c.status))
  const list = (some: DataCheck[]) => (
    <ul class="checks">
      {some.map((c) => (
        <li key={c.name}>
          <State of={c.status} />
          <div>
            <Clamp>{c.text}</Clamp>
            {c.lines?.map((line) => (
              <Detail key={line}>{line}</Detail>
            ))}
          </div>
        </li>
      ))}
    </ul>
  )
  return (
    <>
      <h3>Data quality checks</h3>
      {found.length > 0 && list(found)}
      {others.length > 0 && (
        <details>
          <summary>{plural(others.length, 'check')} found no problems</summary>
          {list(others)}
        </details>
      )}
    </>
  )
}
