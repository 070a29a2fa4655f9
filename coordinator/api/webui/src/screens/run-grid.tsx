import { decimal, duration, moment } from '../lib/format'
import { hasTraining } from '../lib/jobs'
import { link } from '../lib/route'
import type { Job, Stage } from '../lib/types'
import { Hint } from '../ui/hint'
import { Scroll } from '../ui/scroll'
import { look } from '../ui/state'
import { VersionLink } from './models'

// stagesOf returns the top-level stage names of all runs, in order of first appearance. Runs are passed
// newest first.
export function stagesOf(runs: Job[]): string[] {
  const names = new Set<string>()
  for (const run of runs) for (const s of run.stages ?? []) if (!s.of) names.add(s.name)
  return [...names]
}

// lengthOf returns how long a run took, or has taken so far.
function lengthOf(run: Job): number {
  return (run.ended_ms || Date.now()) - run.submitted_ms
}

// RunGrid shows one column per run, with the newest on the right, and its results above one row per stage.
export function RunGrid({ runs, zone }: { runs: Job[]; zone: string }) {
  if (runs.length === 0) return <Hint title="No runs yet">The first run appears here when it starts.</Hint>
  const timeOf = (run: Job) => run.at_ms ?? run.submitted_ms
  const columns = runs.toSorted((a, b) => timeOf(a) - timeOf(b))
  const dayOf = (run: Job) => moment(timeOf(run), zone).slice(0, 10)
  const shareDay = new Set(runs.map(dayOf)).size < runs.length
  const showsYear = runs.some((run) => !dayOf(run).startsWith(moment(Date.now(), zone).slice(0, 4)))
  const longest = Math.max(...columns.map(lengthOf))
  const reused = runs.some((run) => run.stages?.some((s) => s.reused))
  return (
    <>
      <Scroll label={`Runs of ${runs[0]?.name} by stage`} end>
        <table class="grid">
          <caption class="unseen">One column per run, from oldest to newest</caption>
          <thead>
            <tr>
              <th scope="col">Run ({zone})</th>
              {columns.map((run) => (
                <th key={run.id} scope="col">
                  <a href={link(['jobs', run.id])} title={run.id}>
                    {showsYear && <span class="time">{dayOf(run).slice(0, 4)} </span>}
                    {dayOf(run).slice(5)}
                    {shareDay && <span class="time"> {moment(timeOf(run), zone).slice(11, 16)}</span>}
                    <span class="unseen"> {run.id}</span>
                  </a>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {runs.some(hasTraining) && <ResultRows runs={columns} />}
            <tr>
              <th scope="row">Duration</th>
              {columns.map((run) => (
                <td key={run.id} title={duration(lengthOf(run))}>
                  <span class="length" aria-hidden="true">
                    <span
                      class={look(run.status)[0]}
                      style={{ height: `${(100 * lengthOf(run)) / longest}%` }}
                    />
                  </span>
                  <span class="unseen">{duration(lengthOf(run))}</span>
                </td>
              ))}
            </tr>
            {stagesOf(runs).map((name) => (
              <tr key={name}>
                <th scope="row">{name}</th>
                {columns.map((run) => (
                  <Cell key={run.id} stage={run.stages?.find((s) => s.name === name)} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </Scroll>
      {reused && <p class="dim">≡ reused: the stage’s inputs had not changed</p>}
    </>
  )
}

// ResultRows shows the test AUC and the version of each run that has trained a model.
function ResultRows({ runs }: { runs: Job[] }) {
  return (
    <>
      <tr class="results">
        <th scope="row">Test AUC</th>
        {runs.map((run) => (
          <td key={run.id} title={run.result_note}>
            {run.result.skipped ? <span class="dim">skipped</span> : run.test_auc && decimal(run.test_auc, 3)}
          </td>
        ))}
      </tr>
      {runs.some((run) => run.result.version) && (
        <tr class="results">
          <th scope="row">Version</th>
          {runs.map((run) => (
            <VersionCell key={run.id} run={run} />
          ))}
        </tr>
      )}
    </>
  )
}

function VersionCell({ run: { result: r, result_note: note } }: { run: Job }) {
  if (r.skipped || !r.model || !r.version) return <td />
  return (
    <td title={note}>
      <VersionLink model={r.model} version={r.version} />
      {r.promoted === false && <small class="dim">not promoted</small>}
    </td>
  )
}

function Cell({ stage: s }: { stage: Stage | undefined }) {
  if (!s) return <td />
  const never = s.status === 'stopped' && !s.started_ms
  const [tone, sign] = s.reused ? ['still', '≡'] : never ? ['none', '·'] : look(s.status)
  const text = s.reused ? 'reused' : never ? 'not run' : s.status
  return (
    <td title={s.reason || text}>
      <span class={`cell ${tone}`} aria-hidden="true">
        {sign}
      </span>
      <span class="unseen">{text}</span>
    </td>
  )
}
