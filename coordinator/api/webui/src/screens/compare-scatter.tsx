import { axisOf } from '../lib/compare-logged'
import { significant } from '../lib/format'
import type { LoggedRun } from '../lib/mlflow'
import { type Field, fieldValue, splitField } from '../lib/run-table'

const maxPlots = 12

interface Props {
  runs: LoggedRun[]
  params: Field[]
  metric: Field | undefined
  colorOf: (run: number) => string
}

interface Dot {
  id: string
  name: string
  color: string
  param: string
  value: number
}

// ParameterPlots has a scatter plot of a metric against each parameter that varies among at least three runs.
export function ParameterPlots({ runs, params, metric, colorOf }: Props) {
  if (!metric) return null
  const dotsOf = (field: Field) =>
    runs.flatMap((run, k): Dot[] => {
      const [param, value] = [fieldValue(run, field), fieldValue(run, metric)]
      if (typeof param !== 'string' || typeof value !== 'number') return []
      return [{ id: run.info.run_id, name: run.info.run_name, color: colorOf(k), param, value }]
    })
  const plots = params
    .map((field) => ({ param: splitField(field)[1], dots: dotsOf(field) }))
    .filter(({ dots }) => dots.length > 2 && dots.some((d) => d.param !== dots[0]?.param))
  if (plots.length === 0) return null
  const key = splitField(metric)[1]
  return (
    <section>
      <h2>{key} by parameter</h2>
      <div class="scatters">
        {plots.slice(0, maxPlots).map((plot) => (
          <Scatter key={plot.param} metric={key} {...plot} />
        ))}
      </div>
      {plots.length > maxPlots && (
        <p class="dim">
          Only the first {maxPlots} of {plots.length} parameters are plotted.
        </p>
      )}
    </section>
  )
}

function Scatter({ metric, param, dots }: { metric: string; param: string; dots: Dot[] }) {
  const axis = axisOf(dots.map((d) => d.param))
  const values = dots.map((d) => d.value)
  const [low, high] = [Math.min(...values), Math.max(...values)]
  const x = (position: number) => 70 + 200 * position
  const y = (value: number) => 130 - (120 * (value - low)) / (high - low || 1)
  const label = (v: string) => (Number(v) ? significant(Number(v)) : v.length > 10 ? `${v.slice(0, 9)}…` : v)
  const highest = dots[values.indexOf(high)]?.param
  return (
    <figure class="curve">
      <figcaption>
        {param} {axis.logarithmic && <span class="dim">(log scale)</span>}
      </figcaption>
      <svg
        viewBox="0 0 300 156"
        role="img"
        aria-label={`${metric} by ${param}: ${dots.length} runs, highest at ${highest}`}
      >
        {[...new Set([low, high])].map((value) => (
          <g key={value}>
            <path d={`M60 ${y(value)}H280`} />
            <text x="54" y={y(value) + 4} text-anchor="end">
              {significant(value)}
            </text>
          </g>
        ))}
        {axis.ticks.map(([position, value]) => (
          <text key={value} x={x(position)} y="152" text-anchor="middle">
            {label(value)}
          </text>
        ))}
        {dots.map((d, k) => (
          <circle key={d.id} cx={x(axis.positions[k] ?? 0)} cy={y(d.value)} r="4" fill={`var(${d.color})`}>
            <title>{`${d.name}: ${param} ${d.param}, ${metric} ${significant(d.value)}`}</title>
          </circle>
        ))}
      </svg>
    </figure>
  )
}
