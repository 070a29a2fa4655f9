package worker

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
)

// GPUMetrics returns a collector for the readings of this worker's GPUs.
func (n *Node) GPUMetrics() prometheus.Collector {
	desc := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("cohort_gpu_"+name, help, []string{"gpu", "name"}, nil)
	}
	return &gpuCollector{
		node:        n,
		utilization: desc("utilization_ratio", "Fraction of the driver's last sample period during which a kernel was running."),
		memory:      desc("memory_bytes", "Total memory of the GPU."),
		memoryUsed:  desc("memory_used_bytes", "GPU memory that all processes use."),
		temperature: desc("temperature_celsius", "Temperature of the GPU."),
	}
}

type gpuCollector struct {
	node                                         *Node
	utilization, memory, memoryUsed, temperature *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (c *gpuCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- c.utilization
	ch <- c.memory
	ch <- c.memoryUsed
	ch <- c.temperature
}

// Collect implements prometheus.Collector. An absent reading has no series.
func (c *gpuCollector) Collect(ch chan<- prometheus.Metric) {
	for ordinal, use := range c.node.gpuMeter.Use() {
		gpu := c.node.cfg.GPUs[ordinal]
		gauge := func(d *prometheus.Desc, value float64) {
			ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, strconv.Itoa(ordinal), gpu.Name)
		}
		gauge(c.memory, float64(gpu.MemoryMB<<20))
		if use.UtilizationPercent != nil {
			gauge(c.utilization, float64(*use.UtilizationPercent)/100)
		}
		if use.MemoryBytes != nil {
			gauge(c.memoryUsed, float64(*use.MemoryBytes))
		}
		if use.TemperatureCelsius != nil {
			gauge(c.temperature, float64(*use.TemperatureCelsius))
		}
	}
}
