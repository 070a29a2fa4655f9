import { type Effect, effectsOf, isFinished, verdictOf } from '../lib/compare'
import { decimal, plural } from '../lib/format'
import { link } from '../lib/route'
import type { Comparison } from '../lib/types'
import { Bar } from '../ui/bar'
import type { Row } from './compare-table'
import { nicknameOf } from './marks'

const mostEffects = 4
const mostValues = 5

// Best names the best run, says how sure that is, and which settings make the difference.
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
      <Effects of={effectsOf(c)} />
    </section>
  )
}

function Effects({ of: effects }: { of: Effect[] }) {
  const [first] = effects
  if (!first) return <p class="dim">All finished runs have the same settings.</p>
  const lowest = first.values.at(-1)?.[1] ?? 0
  return (
    <>
      <h3>What makes the difference</h3>
      <p class="dim">The best validation AUC with each value; the setting that matters most comes first.</p>
      <ul class="effects">
        {effects.slice(0, mostEffects).map(({ key, values }) => (
          <li key={key}>
            <code>{key}</code>
            <dl>
              {values
                .filter((_, k) => k < mostValues - 1 || k === values.length - 1)
                .flatMap(([value, auc]) => [
                  <dt key={value} class="setting" title={value}>
                    {value || 'not set'}
                  </dt>,
                  <dd key={`${value} has`}>
                    <Bar share={0.05 + (0.95 * (auc - lowest)) / (first.spread || 1)} label={decimal(auc)} />
                  </dd>,
                ])}
            </dl>
          </li>
        ))}
      </ul>
    </>
  )
}
