import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import 'uplot/dist/uPlot.min.css'
import { clockTime, moment, percent } from '../lib/format'

export interface Line {
  label: string
  points: (number | null)[] // one for each x
  color?: string // a CSS variable such as "--line-1"; defaults to the next palette colour
  dashed?: boolean
  sparse?: boolean // the line continues across null points
  dots?: boolean // each point gets a dot, so that a point between two gaps is visible
  faint?: boolean // the line is drawn translucent
}

interface Props {
  title: string
  x: number[]
  lines: Line[]
  height?: number
  legend?: boolean
  xLabel?: string
  xText?: (x: number) => string // formats x in the legend and the tooltip
  yLabel?: string // omit it if the title already names the values
  days?: boolean // x counts days since 1970
  clock?: boolean // x is in Unix seconds, and spans at most a few hours
  fromZero?: boolean // the y axis starts at 0
  marks?: number[] // values of x that get a vertical line, such as those where a metric is NaN
  markLabels?: string[] // one for each mark
  steps?: boolean // a value holds until the next one
  shares?: boolean // the values are fractions from 0 to 1, shown as percentages
  text?: (value: number) => string // formats values; the default is four decimals
  lit?: number | undefined // the index of the highlighted line
  pointed?: (line: number | undefined) => void // called with the index of the line near the mouse
}

// lineColors is the number of line colours in the style sheet.
export const lineColors = 8

export function lineColor(k: number): string {
  return `--line-${(k % lineColors) + 1}`
}

function styleOf(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim()
}

// strokeOf returns a function that uPlot calls for a line's colour on each redraw. The highlight can then
// change without rebuilding the paths.
function strokeOf(line: Line, k: number, props: { current: Props }): () => string {
  const color = styleOf(line.color ?? lineColor(k))
  const bright = styleOf(line.faint ? lineColor(0) : (line.color ?? lineColor(k)))
  return () => {
    if (props.current.lit === k) return bright
    if (props.current.lit !== undefined) return `${color}22`
    return line.faint ? `${color}55` : color
  }
}

// wholeSteps are the allowed tick intervals on the x axis.
const wholeSteps = Array.from({ length: 14 }, (_, k) => 10 ** k).flatMap((n) => [n, 2 * n, 5 * n])

const clockAxis: uPlot.Axis = {
  incrs: [1, 2, 5, 10, 15, 20, 30, 60].map((minutes) => minutes * 60),
  space: 48,
  values: (_, ticks) => ticks.map((seconds) => clockTime(seconds * 1_000)),
}

const dayNames = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' })

// pointing returns a plugin that shows a tooltip with the name and value of the line near the mouse.
function pointing(
  props: { current: Props },
  place: (x: number) => string,
  text: (v: number) => string,
): uPlot.Plugin {
  const tip = Object.assign(document.createElement('div'), { className: 'pointed', hidden: true })
  let series: number | null = null
  const show = (u: uPlot) => {
    const at = u.cursor.idxs?.[series ?? 0] ?? -1
    const [x, value] = [u.data[0][at], series === null ? null : u.data[series]?.[at]]
    tip.hidden = true
    if (series === null || x === undefined || value === null || value === undefined) return
    tip.hidden = false
    tip.textContent = `${u.series[series]?.label}: ${text(value)}, ${place(x)}`
    const left = u.valToPos(x, 'x') - tip.offsetWidth / 2
    tip.style.left = `${Math.max(-40, Math.min(left, u.over.clientWidth - tip.offsetWidth))}px`
    tip.style.top = `${u.valToPos(value, 'y') - tip.offsetHeight - 10}px`
  }
  const focus = (u: uPlot, near: number | null, change: object) => {
    if (!('focus' in change)) return
    series = near
    props.current.pointed?.(near === null ? undefined : near - 1)
    show(u)
  }
  return { hooks: { init: (u) => u.over.append(tip), setSeries: focus, setCursor: show } }
}

// rangeOfX centres a single point. uPlot would extend the axis to twice its value, which for a date is decades.
function rangeOfX(u: uPlot, min: number, max: number): [number, number] {
  const [only, second] = u.data[0]
  return only !== undefined && second === undefined ? [only - 1, only + 1] : [min, max]
}

// isolatedPoints returns the indexes of the values that no line segment reaches.
function isolatedPoints(points: (number | null | undefined)[], sparse = false): number[] {
  const has = (k: number) => typeof points[k] === 'number'
  const known = [...points.keys()].filter(has)
  if (sparse) return known.length === 1 ? known : []
  return known.filter((k) => !has(k - 1) && !has(k + 1))
}

// dotIsolated returns a uPlot filter that gives a dot to each value that would otherwise be invisible.
function dotIsolated(line: Line): uPlot.Series.Points.Filter {
  return (u, series, showsAll) =>
    showsAll ? null : isolatedPoints(Array.from(u.data[series] ?? []), line.sparse)
}

function scaleOfY(p: Props): uPlot.Scale {
  if (p.shares) return { range: [0, 1] }
  return p.fromZero ? { range: (_u, _min, max) => [0, 1.1 * max || 1] } : {}
}

function options(props: { current: Props }, width: number): uPlot.Options {
  const p = props.current
  const xLabel = p.xLabel ?? (p.days ? 'Day' : 'Epoch')
  const dayOf = (x: number) => dayNames.format(x * 86_400_000)
  const place = (x: number) => {
    if (p.clock) return moment(x * 1_000)
    return p.days ? dayOf(x) : `${xLabel.toLowerCase()} ${props.current.xText?.(x) ?? x}`
  }
  const text = (v: number, digits: number) => p.text?.(v) ?? (p.shares ? percent(v) : v.toFixed(digits))
  const skip = p.lines.some((l) => l.sparse) ? [null, undefined] : [undefined] // point at the nearest value
  const axis = {
    stroke: styleOf('--dim'),
    grid: { stroke: styleOf('--rule'), width: 1 },
    ticks: { show: false },
    labelFont: '12px system-ui, sans-serif',
    labelSize: 18,
  }
  return {
    width,
    height: p.height ?? 220,
    scales: { x: { time: false, range: rangeOfX }, y: scaleOfY(p) },
    ...(p.markLabels && { padding: [markRows * markRowHeight + 4, 20, 0, 0] }),
    legend: { show: p.legend ?? true },
    cursor: { y: false, focus: { prox: 24 }, drag: { x: false }, points: { one: true }, hover: { skip } },
    focus: { alpha: 1 },
    plugins: [pointing(props, place, (v) => text(v, 4))],
    hooks: {
      setCursor: [showLast],
      draw: [(u) => drawMarks(u, props.current.marks ?? []), (u) => drawMarkLabels(u, props.current)],
    },
    axes: [
      {
        ...axis,
        size: 26,
        grid: { show: false },
        incrs: wholeSteps,
        space: (_u, _axis, _min, max) => Math.max(50, 10 * max.toFixed().length + 15), // long numbers need room
        ...(p.days
          ? { space: 70, values: (_: uPlot, ticks: number[]) => ticks.map(dayOf) }
          : p.clock
            ? clockAxis
            : { label: xLabel }),
      },
      {
        ...axis,
        size: 52,
        ...(p.yLabel && { label: p.yLabel }),
        space: 22,
        values: (_, ticks, _axis, _space, step) =>
          ticks.map((t) => text(t, String(step).split('.')[1]?.length ?? 0)),
      },
    ],
    series: [
      {
        label: xLabel,
        ...(p.xText && {
          value: (_: uPlot, x: number | null) => (x === null ? '–' : (props.current.xText?.(x) ?? x)),
        }),
        ...(p.days && { value: (_: uPlot, x: number | null) => (x === null ? '–' : dayOf(x)) }),
      },
      ...p.lines.map((l, k) => ({
        label: l.label,
        stroke: strokeOf(l, k, props),
        width: 2,
        spanGaps: l.sparse ?? false,
        points: l.dots
          ? { show: true, size: 3, width: 0, fill: strokeOf(l, k, props) }
          : { show: p.x.length < 3, filter: dotIsolated(l), fill: strokeOf(l, k, props) },
        ...(p.steps && uPlot.paths.stepped ? { paths: uPlot.paths.stepped({ align: 1 }) } : {}),
        ...(l.dashed ? { dash: [5, 4] } : {}),
        value: (_: uPlot, v: number | null) => (v === null ? '–' : text(v, 4)),
      })),
    ],
  }
}

function drawMarks(u: uPlot, marks: number[]) {
  if (marks.length === 0) return
  const { ctx, bbox } = u
  ctx.save()
  ctx.strokeStyle = styleOf('--wait')
  ctx.lineWidth = devicePixelRatio
  ctx.setLineDash([3 * devicePixelRatio, 3 * devicePixelRatio])
  ctx.beginPath()
  for (const mark of marks) {
    const x = u.valToPos(mark, 'x', true)
    ctx.moveTo(x, bbox.top)
    ctx.lineTo(x, bbox.top + bbox.height)
  }
  ctx.stroke()
  ctx.restore()
}

const markRows = 2
const markRowHeight = 14 // CSS pixels

// drawMarkLabels writes the labels above their marks. Where there is no room for all labels, the later marks win.
function drawMarkLabels(u: uPlot, { marks = [], markLabels = [] }: Props) {
  const { ctx, bbox } = u
  ctx.save()
  ctx.fillStyle = styleOf('--wait')
  ctx.font = `${11 * devicePixelRatio}px system-ui, sans-serif`
  ctx.textAlign = 'right'
  ctx.textBaseline = 'bottom'
  const freeUntil: number[] = Array(markRows).fill(Infinity)
  for (const [k, label] of [...markLabels.entries()].reverse()) {
    const { width } = ctx.measureText(label)
    const left = Math.max(u.valToPos(marks[k] ?? 0, 'x', true) - width / 2, bbox.left)
    const right = Math.min(left + width, ctx.canvas.width)
    const row = freeUntil.findIndex((end) => right <= end)
    if (row < 0) continue
    ctx.fillText(label, right, bbox.top - (2 + row * markRowHeight) * devicePixelRatio)
    freeUntil[row] = right - width - 8 * devicePixelRatio
  }
  ctx.restore()
}

// showLast shows the last values in the legend while the mouse is outside the chart.
function showLast(u: uPlot) {
  const last = (u.data[0]?.length ?? 0) - 1
  if (u.cursor.idx === null || u.cursor.idx === undefined) u.setLegend({ idx: Math.max(0, last) }, false)
}

// describe summarizes a chart for screen readers.
export function describe(title: string, lines: Line[]): string {
  const parts = lines.slice(0, 5).map((l) => {
    const known = l.points.filter((p) => p !== null)
    if (known.length === 0) return `${l.label}: no values yet`
    return `${l.label}: ${known.length} values from ${known[0]?.toFixed(3)} to ${known.at(-1)?.toFixed(3)}`
  })
  if (lines.length > parts.length) parts.push(`and ${lines.length - parts.length} more`)
  return `${title}. ${parts.join('; ')}`
}

// Curve draws lines that share their x values. New points update the chart without rebuilding it.
export function Curve(p: Props) {
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | undefined>(undefined)
  const data: uPlot.AlignedData = [p.x, ...p.lines.map((l) => l.points)]
  const latest = useRef(data)
  latest.current = data
  const props = useRef(p)
  props.current = p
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
      plot.current = new uPlot(options(props, at.clientWidth), latest.current, at)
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
  }, [JSON.stringify([data, p.marks])])
  useEffect(() => plot.current?.redraw(false, false), [p.lit])

  return (
    <figure class="curve">
      <figcaption>{p.title}</figcaption>
      <div ref={box} role="img" aria-label={describe(p.title, p.lines)} />
    </figure>
  )
}
