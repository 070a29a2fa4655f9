package worker

import (
	"github.com/prometheus/client_golang/prometheus"
)

// Metrics returns a collector for this worker's own metrics. The leader exports the metrics of tasks.
func (n *Node) Metrics() prometheus.Collector {
	desc := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("cohort_worker_"+name, help, nil, nil)
	}
	return &collector{
		node:  n,
		tasks: desc("tasks", "Number of tasks on this worker."), cores: desc("offered_cores", "Number of CPU cores that this worker offers."),
		memory:   desc("offered_memory_bytes", "Memory that this worker offers."),
		ready:    desc("registered", "1 once this worker has registered with a coordinator, otherwise 0."),
		draining: desc("draining", "1 while this worker is draining, otherwise 0."),
	}
}

// collector reads the metrics from the node when Prometheus asks for them.
type collector struct {
	node                                  *Node
	tasks, cores, memory, ready, draining *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, ch) }

// Collect implements prometheus.Collector.
func (c *collector) Collect(ch chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64) { ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v) }
	ready := 0.0
	select {
	case <-c.node.ready:
		ready = 1
	default:
	}
	c.node.mu.Lock()
	tasks := len(c.node.tasks)
	draining := 0.0
	if c.node.draining {
		draining = 1
	}
	c.node.mu.Unlock()
	gauge(c.tasks, float64(tasks))
	gauge(c.cores, float64(c.node.cfg.Resources.Cores))
	gauge(c.memory, float64(c.node.cfg.Resources.MemoryMB)*(1<<20))
	gauge(c.ready, ready)
	gauge(c.draining, draining)
}
