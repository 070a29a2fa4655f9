import { path, write } from '../lib/api'
import { fromNow, moment } from '../lib/format'
import { useLive, useNow } from '../lib/live'
import { link } from '../lib/route'
import { useMay } from '../lib/session'
import type { Alert, Silence } from '../lib/types'
import { Ask } from '../ui/ask'
import { Hint, Loaded } from '../ui/hint'
import { State } from '../ui/state'

const hour = 3_600_000
const lengths: [value: string, label: string][] = [
  [String(hour), '1 hour'],
  [String(8 * hour), '8 hours'],
  [String(24 * hour), '1 day'],
  [String(7 * 24 * hour), '1 week'],
]

// Alerts lists the active and recently resolved alerts, and the silences that suppress notifications.
export function Alerts() {
  const alerts = useLive<Alert[]>('/v1/alerts?ended=5')
  const now = useNow()
  return (
    <section>
      <h2>Alerts</h2>
      <Loaded live={alerts}>
        {(all) => (
          <>
            {all.length === 0 && (
              <Hint title="No alerts yet" command="cohort docs alerts">
                Alerts for failed jobs, lost workers and data drift appear here. To be notified of them, add
                an <code>alerts</code> section with receivers to the coordinator configuration.
              </Hint>
            )}
            {all.length > 0 && all.every((a) => a.status === 'resolved') && <p>No active alerts.</p>}
            <ul class="alerts">
              {all.map((a) => (
                <li key={a.id} class={a.status}>
                  <State of={a.status} />
                  <div>
                    {a.text}
                    <small>
                      {a.labels?.run && (
                        <>
                          <a href={link(['jobs', a.labels.run])}>Job {a.labels.run}</a>,{' '}
                        </>
                      )}
                      <QuestionsLink alert={a} />
                      {a.rule}, started {fromNow(a.since_ms, now)}
                      {a.ended_ms ? `, resolved ${fromNow(a.ended_ms, now)}` : ''}
                      {a.by && `, acknowledged by ${a.by}${a.note ? `: ${a.note}` : ''}`}
                      {a.silence && ', silenced'}
                    </small>
                  </div>
                  <Actions alert={a} />
                </li>
              ))}
            </ul>
          </>
        )}
      </Loaded>
      <Silences />
    </section>
  )
}

// QuestionsLink links an alert about wrong answer keys to the Questions screen. Only the text identifies such
// an alert, because a rule can have any name.
function QuestionsLink({ alert: a }: { alert: Alert }) {
  const teacher = useMay('teacher')
  const model = a.labels?.model
  if (!teacher || !model || !a.text.includes('wrong answer key')) return null
  return (
    <>
      <a href={link(['items'], { model })}>Questions of {model}</a>,{' '}
    </>
  )
}

function Actions({ alert: a }: { alert: Alert }) {
  const operator = useMay('operator')
  if (!operator || a.status === 'resolved') return null
  return (
    <span class="actions">
      {a.status === 'firing' && <Acknowledge alert={a} />}
      {!a.silence && (
        <Ask
          label="Silence"
          of={a.rule}
          title={`Silence ${a.rule}?`}
          text="The alert remains in this list, but no notifications are sent."
          fields={[
            { name: 'for_ms', label: 'Duration', choices: lengths },
            { name: 'reason', label: 'Reason' },
          ]}
          run={({ for_ms, reason }) =>
            write('/v1/silences', { rule: a.rule, labels: a.labels ?? {}, for_ms: Number(for_ms), reason })
          }
        />
      )}
    </span>
  )
}

export function Acknowledge({ alert: a }: { alert: Alert }) {
  return (
    <Ask
      label="Acknowledge"
      of={a.rule}
      title="Acknowledge this alert?"
      text="Other users will see that you are handling the alert. Notifications stop unless new problems are added to it."
      fields={[{ name: 'note', label: 'Note', optional: true }]}
      run={({ note }) => write(path('alerts', a.id, 'ack'), { note })}
    />
  )
}

function Silences() {
  const all = useLive<Silence[]>('/v1/silences')
  const now = useNow()
  const operator = useMay('operator')
  const open = (all.value ?? []).filter((s) => s.until_ms > now)
  if (open.length === 0) return null
  return (
    <>
      <h3>Silences</h3>
      <ul class="alerts">
        {open.map((s) => (
          <li key={s.id}>
            <div>
              {s.rule || 'All alerts'} {Object.values(s.labels ?? {}).join(', ')}
              <small>
                until {moment(s.until_ms)}, by {s.by || 'an unknown user'}: {s.reason}
              </small>
            </div>
            {operator && (
              <Ask
                label="End"
                of={`silence ${s.id}`}
                title="End this silence now?"
                run={() => write(path('silences', s.id, 'end'))}
              />
            )}
          </li>
        ))}
      </ul>
    </>
  )
}
