import { path } from '../lib/api'
import type { ProductionModel } from '../lib/findings'
import { count, decimal } from '../lib/format'
import { useNow, useOnce } from '../lib/live'
import { link } from '../lib/route'
import type { Deployment, LiveReport } from '../lib/types'
import { Clamp } from '../ui/clamp'
import { State } from '../ui/state'
import { LiveCurve } from './live-answers'
import { RetrainAdvice } from './retrain-advice'

// Production shows each production model and its live performance over the last 28 days.
export function Production({ models }: { models: ProductionModel[] }) {
  if (models.length > 0) {
    return (
      <div class="production">
        {models.map((m) => (
          <One key={m.name} model={m} />
        ))}
      </div>
    )
  }
  return (
    <section>
      <h2>No model is in production</h2>
      <p class="dim">
        Models whose deployment was stopped are not listed here. A pipeline with{' '}
        <code>{'register: {model: NAME, promote: true}'}</code> promotes its model to production if the gates
        pass. For a template, run <code>cohort job init pipeline</code>
      </p>
    </section>
  )
}

// minute is the refresh interval of the live report, which changes only when the attempt log is sealed.
const minute = 60_000

function useLiveReport(m: ProductionModel): LiveReport | undefined {
  const turn = Math.floor(useNow(minute) / minute)
  const query = `${m.production ? `version=${m.production}&` : ''}days=28`
  return useOnce<LiveReport>(m.deployment && `${path('models', m.name, 'live')}?${query}`, turn).value
}

function One({ model: m }: { model: ProductionModel }) {
  const d = m.deployment
  const live = useLiveReport(m)
  const name = m.production ? `${m.name}@${m.production}` : m.name
  return (
    <section aria-label={`In production: ${m.name}`}>
      <div class="title">
        <h2>
          <Clamp>
            <span class="dim">In production</span>{' '}
            <a href={link(['models', m.name, m.production].filter(Boolean))}>{name}</a>
            {m.starter && ' (starter model)'}
          </Clamp>
        </h2>
        {d && <State of={d.status} text={d.status === 'rolled back' ? 'restored by a rollback' : d.status} />}
        <span class="actions">
          <a href="#/serving">Serving</a>
        </span>
      </div>
      <p>
        {d ? (
          <Answering deployment={d} production={m.production} />
        ) : (
          'This model is not deployed, so it serves no requests.'
        )}
      </p>
      {m.starter && (
        <p class="dim">
          The starter model needs no training data, so it has no test AUC. It serves until a trained version
          is promoted.
        </p>
      )}
      {m.production ? <RetrainAdvice model={m.name} version={m.production} /> : null}
      <Figures model={m} live={live} />
    </section>
  )
}

// Answering says which versions serve the students, and warns if another version is in production.
function Answering({
  deployment: d,
  production,
}: {
  deployment: Deployment
  production: number | undefined
}) {
  const routes = (d.routes ?? []).filter((r) => r.percent > 0).sort((a, b) => b.percent - a.percent)
  const [first, ...others] = routes
  if (!first) return <>Not serving yet: the first replicas are starting.</>
  const share = first.percent === 100 ? 'all students' : `${first.percent} % of students`
  return (
    <>
      <strong>
        Version {first.version} serves {share}
      </strong>
      {others.map((r) => `; version ${r.version} serves ${r.percent} %`)}.{' '}
      {production !== undefined && production !== first.version && (
        <strong>
          {production ? `Version ${production} is in production.` : 'No version is in production.'}
        </strong>
      )}
      {d.default && ' This is the default model.'}
    </>
  )
}

// countedAnswers is the number of a version's answers at which a gateway begins to drop the oldest.
const countedAnswers = 1_000

// Figures shows the figures that are known. The live report lags by up to an hour, so until it has answers, the
// gateways' count shows that answers arrive.
function Figures({ model: m, live }: { model: ProductionModel; live: LiveReport | undefined }) {
  const recent = (m.deployment?.versions ?? []).reduce((sum, v) => sum + (v.live?.answers ?? 0), 0)
  const tiles = Object.entries({
    'Live AUC (last 28 days)': live?.auc !== undefined && decimal(live.auc, 3),
    'Test AUC': m.auc && decimal(m.auc, 3),
    'Live calibration error': live?.calibration_error !== undefined && decimal(live.calibration_error, 3),
    'Answers (last 28 days)': live?.answers && count(live.answers),
    'Recent answers': !live?.answers && recent && count(recent) + (recent >= countedAnswers ? '+' : ''),
  }).filter(([, value]) => value)
  if (tiles.length === 0) return null
  return (
    <dl class="tiles">
      {tiles.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

// LiveCharts plots a model's live performance by day. It renders nothing until two days can be compared.
export function LiveCharts({ model: m }: { model: ProductionModel }) {
  const live = useLiveReport(m)
  if (!live || new Set(live.days.map((d) => d.day)).size < 2) return null
  const title = `Live performance of ${m.name}`
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      <div class="live">
        <LiveCurve report={live} of="auc" />
        <LiveCurve report={live} of="calibration_error" />
      </div>
    </section>
  )
}
