import { isFinished, leadsOf, verdictOf } from '../lib/compare'
import { decimal, plural } from '../lib/format'
import { link } from '../lib/route'
import type { Comparison } from '../lib/types'
import type { Row } from './compare-table'
import { nicknameOf } from './marks'

const mostLeads = 4

// Best names the best run, says how sure that is, and by which settings it leads.
export function Best({ of: c, rows }: { of: Comparison; rows: Row[] }) {
  const [best, ...others] = rows
  if (!best?.run.best || !isFinished(best.run)) {
    return <p class="note">None of these runs has a model yet, so none is the best.</p>
  }
  if (others.length === 0) return null
  const verdicts = others.flatMap((r) => (r.difference?.interval ? [verdictOf(r.difference.interval)] : []))
  const count = (verdict: string) => verdicts.filter((v) => v === verdict).length
  const unknown = others.filter((r) => r.run.test && r.difference?.reason).length
  const sentences = [
    count('worse') > 0 && `On held-out students it is clearly better than ${plural(count('worse'), 'run')}.`,
    count('may be chance') > 0 && `Its difference to ${plural(count('may be chance'), 'run')} may be chance.`,
    count('better') > 0 && `${plural(count('better'), 'run')} did better in the test.`,
    unknown > 0 &&
      `${plural(unknown, 'run')} can’t be set beside it, so this rank says little: see the table.`,
  ]
  return (
    <section aria-label="The best run">
      <h2>
        <span class="dim">The best in validation is</span>{' '}
        <a href={link(['jobs', best.run.id])}>{nicknameOf(best.run)}</a>
      </h2>
      <dl class="tiles">
        <div>
          <dt>Validation AUC</dt>
          <dd>{decimal(best.run.best.valid_auc)}</dd>
        </div>
        <div>
          <dt>Test AUC</dt>
          <dd>{decimal(best.run.test?.auc)}</dd>
        </div>
      </dl>
      <p role="status">{sentences.filter(Boolean).join(' ')}</p>
      <h3>What sets it apart</h3>
      {c.settings.length === 0 && <p class="dim">No setting: all of these runs have the same.</p>}
      <ul class="items">
        {leadsOf(c, best.k)
          .slice(0, mostLeads)
          .map((l) => (
            <li key={l.key}>
              <div>
                <code>
                  {l.key}: {l.value || 'not set'}
                </code>
                <small>
                  With another value, the best run has {decimal(l.lead)} less in validation (
                  {l.other || 'not set'}).
                </small>
              </div>
            </li>
          ))}
      </ul>
    </section>
  )
}
