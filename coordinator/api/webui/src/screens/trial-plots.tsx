import { settingTitle } from '../lib/compare'
import { decimal } from '../lib/format'
import {
  bestSoFar,
  paramLabel,
  type ScoredTrial,
  scoredTrials,
  searchedKeys,
  type Trial,
} from '../lib/trials'
import { type Dot, Scatter } from '../ui/scatter'

const metric = 'Validation AUC'

// TrialPlots shows the best trial's settings, and plots the AUC by trial and against each searched key.
export function TrialPlots({ trials, isFinal }: { trials: Trial[]; isFinal: boolean }) {
  const scored = scoredTrials(trials)
  const best = scored.find((t) => t.best)
  if (!best) return null
  const keys = searchedKeys(trials)
  const isShorter = (t: Trial) => t.rung < best.rung
  const dotOf = (t: ScoredTrial, param: string, label = param): Dot => ({
    id: String(t.number),
    name: `Trial ${t.number}`,
    color: t.best ? '--line-2' : '--line-1',
    param,
    value: t.value,
    note: t.best ? `best: ${label}` : undefined,
    hollow: isShorter(t),
  })
  const dotsOf = (key: string) =>
    scored.flatMap((t) => {
      const param = paramLabel(t, key)
      return param === undefined ? [] : [dotOf(t, param)]
    })
  const plots = keys.map((param) => ({ param, dots: dotsOf(param) })).filter((p) => p.dots.length > 0)
  return (
    <section aria-label="Best trial">
      <h2>
        Trial {best.number} is the best{!isFinal && ' so far'}
      </h2>
      <dl class="tiles in-a-row">
        <div>
          <dt>{metric}</dt>
          <dd>{decimal(best.value)}</dd>
        </div>
        {keys.map((key) => (
          <div key={key}>
            <dt>{settingTitle(key)}</dt>
            <dd>{paramLabel(best, key) ?? 'default'}</dd>
          </div>
        ))}
      </dl>
      <div class="scatters">
        <Scatter
          title="AUC by trial"
          metric={metric}
          param="trial"
          dots={scored.map((t) => dotOf(t, String(t.number), `trial ${t.number}`))}
          steps={bestSoFar(scored)}
          text={decimal}
        />
        {plots.map((plot) => (
          <Scatter key={plot.param} title={`AUC by ${plot.param}`} metric={metric} text={decimal} {...plot} />
        ))}
      </div>
      <p class="dim">
        Each dot is a trial, and the line is the best validation AUC so far.
        {scored.some(isShorter) &&
          ` Hollow dots are trials that were pruned${isFinal ? '' : ' or are still training'}.`}
      </p>
    </section>
  )
}
