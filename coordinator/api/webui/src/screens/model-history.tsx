import { path } from '../lib/api'
import { moment } from '../lib/format'
import { useLive } from '../lib/live'
import type { ModelChange } from '../lib/types'
import { Detail } from '../ui/clamp'
import { Loaded } from '../ui/hint'

// History lists the changes to a model with their author and time, newest first.
export function History({ model }: { model: string }) {
  const history = useLive<{ changes: ModelChange[] }>(path('models', model, 'history'))
  return (
    <section>
      <h2>History</h2>
      <Loaded live={history}>
        {({ changes }) => (
          <ol class="history">
            {changes.toReversed().map((c, k) => (
              <li key={`${c.index} ${k}`}>
                <time>{moment(c.time_ms)}</time>
                <span>
                  {sentence(c)}
                  {c.reason && <Detail>{c.reason}</Detail>}
                  {c.passed_over && <Detail>overridden gates: {c.passed_over}</Detail>}
                </span>
              </li>
            ))}
          </ol>
        )}
      </Loaded>
    </section>
  )
}

// sentence describes a change in one sentence.
export function sentence(c: ModelChange): string {
  const who = c.actor || 'the cluster'
  const version = `version ${c.version}`
  switch (c.what) {
    case 'promoted':
      return `${who} promoted ${version} to ${c.to}${c.before ? `, replacing version ${c.before}` : ''}`
    case 'rolled back':
      return `${who} rolled back to ${version}${c.before ? ` from version ${c.before}` : ''}`
    case 'forced':
      return `${who} forced a rollout of ${version}`
    case 'traffic':
      return `${who} set the traffic of ${version} to ${c.percent} %`
    case 'alias':
      return c.version ? `${who} gave ${version} the alias ${c.alias}` : `${who} removed the alias ${c.alias}`
    case 'note':
      return `${who} changed the notes of ${version}`
    case 'returned':
      return `${who} returned ${version} to development`
    default:
      return `${who} ${c.what} ${c.version ? version : 'the model'}`
  }
}
