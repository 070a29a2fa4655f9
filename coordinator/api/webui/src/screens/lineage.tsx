import { path } from '../lib/api'
import { moment, plural } from '../lib/format'
import { useOnce } from '../lib/live'
import { link } from '../lib/route'
import type { Dataset, VersionView } from '../lib/types'

// Lineage shows the events, dataset and job that produced a version.
export function Lineage({ version: v }: { version: VersionView }) {
  const data = useOnce<Dataset>(v.found?.dataset ? path('datasets', v.found.dataset) : undefined).value
  const short = (hash: string) => <code title={hash}>{hash.slice(0, 16)}</code>
  return (
    <section>
      <h2>Lineage</h2>
      <dl>
        <dt>Events</dt>
        {v.starter ? (
          <dd>None: the starter model is not trained.</dd>
        ) : (
          <dd>
            {data && (
              <>
                {plural(data.events, 'event')} from {plural(data.students, 'student')} on{' '}
                {plural(data.skills, 'skill')}, imported {moment(data.created_ms)}.{' '}
              </>
            )}
            <a href={link(['jobs', v.job, 'file'])}>The job file</a> names their source.
          </dd>
        )}
        {v.found && (
          <>
            <dt>Dataset</dt>
            <dd>
              <a href={link(['data', v.found.dataset])}>{short(v.found.dataset)}</a>
            </dd>
            <dt>Shards</dt>
            <dd>{short(v.found.shards)}</dd>
          </>
        )}
        <dt>Job</dt>
        <dd>
          <a href={link(['jobs', v.job])}>{v.job}</a>
        </dd>
        <dt>Weights</dt>
        <dd>{short(v.weights_sha256)}</dd>
        <dt>Registered</dt>
        <dd>{moment(v.created_ms)}</dd>
      </dl>
      <p class="dim">
        For the full lineage and all settings, run <code>cohort model show {`${v.model}@${v.version}`}</code>
      </p>
    </section>
  )
}
