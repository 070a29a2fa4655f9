import { memory } from './format'
import type { Node } from './types'

export interface Gauge {
  share: number
  label: string
}

const bytesInMB = 1 << 20

// gpuRows describes each GPU of a worker. A reading that the worker did not report is undefined.
export function gpuRows(n: Node) {
  return (n.gpus ?? []).map((gpu, k) => {
    const {
      utilization_percent: busy,
      memory_bytes: bytes,
      temperature_celsius: celsius,
    } = n.gpu_use?.[k] ?? {}
    const isOffered = Boolean(n.resources.gpus?.[k])
    return {
      id: `${n.id}, GPU ${k}`,
      detail: isOffered ? gpu.name : `${gpu.name}, suspended: ${gpu.fault || 'see the log of the worker'}`,
      allocated: percentGauge(n.used.gpus?.[k] ?? 0),
      utilization: typeof busy === 'number' ? percentGauge(busy) : undefined,
      memory:
        typeof bytes === 'number' ? memoryGauge(Math.round(bytes / bytesInMB), gpu.memory_mb) : undefined,
      temperature: typeof celsius === 'number' ? `${celsius} °C` : undefined,
    }
  })
}

function percentGauge(percent: number): Gauge {
  return { share: percent / 100, label: `${percent} %` }
}

function memoryGauge(usedMB: number, allMB: number): Gauge {
  return { share: usedMB / allMB, label: `${memory(usedMB)} of ${memory(allMB)}` }
}
