package erasure

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cohort/dataplane/support/host"
)

// Values of the phase label.
const (
	phaseAttempts = "attempts"
	phaseDatasets = "datasets"
	phaseItemSums = "item_sums"
	phaseDisk     = "disk"
)

type metrics struct {
	students         *prometheus.GaugeVec   // labelled by step: rewriting or cleaning_disks
	seconds, cpu     *prometheus.CounterVec // by phase
	segments, resets prometheus.Counter
}

func newMetrics() *metrics {
	return &metrics{
		students: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "cohort_erasure_students", Help: "Students whose erasure is in progress, by step: rewriting or cleaning_disks. Only the leader exports it.",
		}, []string{"step"}),
		seconds: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_erasure_phase_seconds_total", Help: "Time spent erasing students, by phase: attempts, datasets, item_sums or disk.",
		}, []string{"phase"}),
		cpu: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_erasure_phase_cpu_seconds_total", Help: "CPU time of the whole process while a phase of an erasure was running.",
		}, []string{"phase"}),
		segments: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "cohort_erasure_segments_read_total", Help: "Segments of the attempt log that erasures have searched.",
		}),
		resets: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "cohort_erasure_item_sum_resets_total", Help: "Times that an erasure reset a version's item statistics, which are then replayed from the attempt log.",
		}),
	}
}

func (m *metrics) collectors() []prometheus.Collector {
	return []prometheus.Collector{m.students, m.seconds, m.cpu, m.segments, m.resets}
}

// begin starts measuring a phase, and returns the function that ends the measurement.
func (m *metrics) begin(phase string) (end func()) {
	began := time.Now()
	used := host.CPUTime()
	return func() {
		m.seconds.WithLabelValues(phase).Add(time.Since(began).Seconds())
		m.cpu.WithLabelValues(phase).Add(max(host.CPUTime()-used, 0).Seconds())
	}
}
