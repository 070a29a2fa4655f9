import { axisOf } from '../lib/compare-logged'
import { plural, significant } from '../lib/format'

export interface Dot {
  id: string
  name: string
  color: string
  param: string
  value: number
  note?: string | undefined // highlights the dot, and is written above the plot
  hollow?: boolean
}

interface Props {
  title?: string // the default is the parameter
  metric: string
  param: string
  dots: Dot[]
  steps?: number[] // a step line with one value for each dot
  text?: (value: number) => string // formats the metric
}

const x = (position: number) => 70 + 200 * position

function tickLabel(value: string): string {
  if (Number(value)) return significant(Number(value))
  return value.length > 10 ? `${value.slice(0, 9)}…` : value
}

// Scatter plots a metric against a parameter. It belongs in an element of the class "scatters".
export function Scatter({ metric, param, title = param, dots, steps, text = significant }: Props) {
  const axis = axisOf(dots.map((d) => d.param))
  const values = dots.map((d) => d.value)
  const [low, high] = [Math.min(...values), Math.max(...values)]
  const y = (value: number) => 30 + (120 * (high - value)) / (high - low || 1)
  const placed = dots.map((d, k) => ({ ...d, x: x(axis.positions[k] ?? 0) }))
  const noted = placed.filter((d) => d.note)
  const highest = dots[values.indexOf(high)]?.param
  const line = steps?.map((v, k) => (k === 0 ? `M${placed[k]?.x} ${y(v)}` : `H${placed[k]?.x}V${y(v)}`))
  return (
    <figure class="curve">
      <figcaption>
        {title} {axis.logarithmic && <span class="dim">(log scale)</span>}
      </figcaption>
      <svg
        viewBox="0 0 300 176"
        role="img"
        aria-label={`${metric} by ${param}: ${plural(dots.length, 'run')}, highest at ${highest}`}
      >
        {[...new Set([low, high])].map((value) => (
          <g key={value}>
            <path d={`M60 ${y(value)}H280`} />
            <text x="54" y={y(value) + 4} text-anchor="end">
              {text(value)}
            </text>
          </g>
        ))}
        {axis.ticks.map(([position, value]) => (
          <text key={value} x={x(position)} y="172" text-anchor="middle">
            {tickLabel(value)}
          </text>
        ))}
        {line && <path class="step-line" d={line.join('')} />}
        {noted.map((d) => (
          <g key={d.id} class="winner">
            <path d={`M${d.x} 20V156`} />
            <text x={Math.min(d.x, 240)} y="15" text-anchor="middle">
              {d.note}
            </text>
          </g>
        ))}
        {[...placed.filter((d) => !d.note), ...noted].map((d) => (
          <circle
            key={d.id}
            cx={d.x}
            cy={y(d.value)}
            r={d.note ? 6 : 3.5}
            stroke={`var(${d.color})`}
            fill={d.hollow ? 'transparent' : `var(${d.color})`}
          >
            <title>{`${d.name}: ${param} ${d.param}, ${metric} ${text(d.value)}`}</title>
          </circle>
        ))}
      </svg>
    </figure>
  )
}
