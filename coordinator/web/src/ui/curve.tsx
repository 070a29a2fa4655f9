import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import 'uplot/dist/uPlot.min.css'
import { percent } from '../lib/format'

export interface Line {
  label: string
  points: (number | null)[] // one for each x
  color?: string // a colour of the style sheet, "--line-1"; without one the next
  dashed?: boolean
  faint?: boolean // it stands behind the others
}

interface Props {
  title: string
  x: number[]
  lines: Line[]
  height?: number
  digits?: number
  legend?: boolean
  xLabel?: string
  spans?: boolean // lines go over missing points
  steps?: boolean // a value holds until the next one
  shares?: boolean // the values are between 0 and 1, and are shown in per cent
  lit?: number | undefined // the line that is to be seen among the others
}

// lineColors is how many colours of lines the style sheet has.
export const lineColors = 8

export function lineColor(k: number): string {
  return `--line-${(k % lineColors) + 1}`
}

function styleOf(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim()
}

// strokeOf returns the colour of a line at each drawing, so that another one can be lit without new paths.
function strokeOf(line: Line, k: number, lit: { current: number | undefined }): () => string {
  const color = styleOf(line.color ?? lineColor(k))
  const bright = styleOf(line.faint ? lineColor(0) : (line.color ?? lineColor(k)))
  return () => {
    if (lit.current === k) return bright
    if (lit.current !== undefined) return `${color}22`
    return line.faint ? `${color}55` : color
  }
}

// wholeSteps are the distances that marks on the x axis may have.
const wholeSteps = [1, 10, 100, 1_000, 10_000].flatMap((n) => [n, 2 * n, 5 * n])

function options(p: Props, width: number, lit: { current: number | undefined }): uPlot.Options {
  const digits = p.digits ?? 3
  const text = (v: number, digits: number) => (p.shares ? percent(v) : v.toFixed(digits))
  const axis = {
    stroke: styleOf('--dim'),
    grid: { stroke: styleOf('--rule'), width: 1 },
    ticks: { show: false },
  }
  return {
    width,
    height: p.height ?? 220,
    scales: { x: { time: false }, y: p.shares ? { range: [0, 1] } : {} },
    legend: { show: p.legend ?? true },
    cursor: { y: false },
    hooks: { setCursor: [showLast] },
    axes: [
      { ...axis, size: 30, grid: { show: false }, incrs: wholeSteps },
      { ...axis, size: 58, values: (_, ticks) => ticks.map((t) => text(t, digits)) },
    ],
    series: [
      { label: p.xLabel ?? 'Epoch' },
      ...p.lines.map((l, k) => ({
        label: l.label,
        stroke: strokeOf(l, k, lit),
        width: 2,
        spanGaps: p.spans ?? false,
        points: { show: p.x.length < 3 },
        ...(p.steps && uPlot.paths.stepped ? { paths: uPlot.paths.stepped({ align: 1 }) } : {}),
        ...(l.dashed ? { dash: [5, 4] } : {}),
        value: (_: uPlot, v: number | null) => (v === null ? '–' : text(v, 4)),
      })),
    ],
  }
}

// showLast lets the legend have the last values while the mouse points at none.
function showLast(u: uPlot) {
  const last = (u.data[0]?.length ?? 0) - 1
  if (u.cursor.idx === null || u.cursor.idx === undefined) u.setLegend({ idx: Math.max(0, last) }, false)
}

// describe says what a line shows, for those who can't see it.
export function describe(title: string, lines: Line[]): string {
  const parts = lines.slice(0, 5).map((l) => {
    const known = l.points.filter((p) => p !== null)
    if (known.length === 0) return `${l.label}: no values yet`
    return `${l.label}: ${known.length} values from ${known[0]?.toFixed(3)} to ${known.at(-1)?.toFixed(3)}`
  })
  if (lines.length > parts.length) parts.push(`and ${lines.length - parts.length} more`)
  return `${title}. ${parts.join('; ')}`
}

// Curve draws lines over the same x. New points are drawn without building it anew.
export function Curve(p: Props) {
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | undefined>(undefined)
  const data: uPlot.AlignedData = [p.x, ...p.lines.map((l) => l.points)]
  const latest = useRef(data)
  latest.current = data
  const lit = useRef(p.lit)
  lit.current = p.lit
  const shape = JSON.stringify([
    p.title,
    p.height,
    p.lines.map((l) => [l.label, l.color, l.faint, l.dashed]),
    p.x.length < 3,
  ])

  useEffect(() => {
    const at = box.current
    if (!at) return
    const draw = () => {
      plot.current?.destroy()
      plot.current = new uPlot(options(p, at.clientWidth, lit), latest.current, at)
    }
    draw()
    const resized = new ResizeObserver(() => {
      if (plot.current && plot.current.width !== at.clientWidth) {
        plot.current.setSize({ width: at.clientWidth, height: plot.current.height })
      }
    })
    resized.observe(at)
    const theme = matchMedia('(prefers-color-scheme: dark)')
    theme.addEventListener('change', draw)
    return () => {
      resized.disconnect()
      theme.removeEventListener('change', draw)
      plot.current?.destroy()
      plot.current = undefined
    }
  }, [shape])
  useEffect(() => {
    plot.current?.setData(latest.current)
    if (plot.current) showLast(plot.current)
  }, [p.x, p.lines])
  useEffect(() => plot.current?.redraw(false, false), [p.lit])

  return (
    <figure class="curve">
      <figcaption>{p.title}</figcaption>
      <div ref={box} role="img" aria-label={describe(p.title, p.lines)} />
    </figure>
  )
}
