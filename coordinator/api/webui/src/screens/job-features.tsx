import { plural } from '../lib/format'
import type { JobResult } from '../lib/types'
import { Command } from '../ui/hint'

// JobFeatures describes the feature tables that a job has computed.
export function JobFeatures({ result: { features: f } }: { result: JobResult }) {
  if (!f) return null
  return (
    <section>
      <h2>Feature tables</h2>
      <p>
        The tables <code>users</code>, <code>skills</code> and <code>items</code> describe{' '}
        {plural(f.students, 'student')}, {plural(f.skills, 'skill')} and {plural(f.items, 'item')}. A
        researcher or an operator can export them:
      </p>
      <Command text={`cohort feature export ${f.id.slice(0, 12)} --table users --to users.parquet`} />
    </section>
  )
}
