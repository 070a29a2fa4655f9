import { labelOf } from '../lib/compare-logged'
import type { LoggedRun } from '../lib/mlflow'
import { type Field, fieldValue, splitField } from '../lib/run-table'
import { type Dot, Scatter } from '../ui/scatter'

const maxPlots = 12

interface Props {
  runs: LoggedRun[]
  params: Field[]
  metric: Field | undefined
  colorOf: (run: number) => string
}

// ParameterPlots has a scatter plot of a metric against each parameter that varies among at least three runs.
export function ParameterPlots({ runs, params, metric, colorOf }: Props) {
  if (!metric) return null
  const dotsOf = (field: Field) =>
    runs.flatMap((run, k): Dot[] => {
      const [param, value] = [fieldValue(run, field), fieldValue(run, metric)]
      if (typeof param !== 'string' || typeof value !== 'number') return []
      return [{ id: run.info.run_id, name: labelOf(run, runs), color: colorOf(k), param, value }]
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
