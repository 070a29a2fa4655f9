package serve

import (
	"net/http"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"cohort/dataplane/support/lru"
)

// metrics are the metrics of one replica. Each has a registry of its own, because one process may
// run several replicas.
type metrics struct {
	registry  *prometheus.Registry
	requests  *prometheus.CounterVec   // by path and status
	seconds   *prometheus.HistogramVec // by path
	batchSize prometheus.Histogram     // sequences that a lane computes side by side
	steps     *prometheus.CounterVec   // by where the student's state came from
}

func newMetrics(model string, version int) *metrics {
	labels := prometheus.Labels{"model": model, "version": strconv.Itoa(version)}
	s := &metrics{
		registry: prometheus.NewRegistry(),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_replica_requests_total", Help: "Requests, by path and HTTP status.", ConstLabels: labels,
		}, []string{"path", "code"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "cohort_replica_request_seconds", Help: "Time from a request's header to the end of its reply, by path.",
			ConstLabels: labels,
			Buckets:     []float64{.0005, .001, .002, .003, .005, .0075, .01, .025, .05, .1, .25, .5, 1, 2.5, 10, 60},
		}, []string{"path"}),
		batchSize: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "cohort_replica_batch_sequences", Help: "Sequences that run side by side in a lane, as one comes in.",
			ConstLabels: labels,
			Buckets:     []float64{1, 2, 4, 6, 8, 10, 12},
		}),
		steps: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_replica_steps_total", Help: "Steps of students, by what was done: state (taken on), window (replayed), need (sent back for the window).", ConstLabels: labels,
		}, []string{"from"}),
	}
	s.registry.MustRegister(s.requests, s.seconds, s.batchSize, s.steps)
	return s
}

// addGauges adds the gauges that read the model's queue and the state cache.
func (s *metrics) addGauges(m *model, st *lru.Cache[string, cachedState]) {
	gauge := func(name, help string, value func() float64) {
		s.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	gauge("cohort_replica_queue_sequences", "Sequences that wait for a slot.", func() float64 { return float64(m.queued()) })
	gauge("cohort_replica_states", "Students whose state is kept.", func() float64 {
		students, _ := st.Size()
		return float64(students)
	})
	gauge("cohort_replica_state_bytes", "Memory of the states that are kept.", func() float64 {
		_, bytes := st.Size()
		return float64(bytes)
	})
}

// observeBatch records how many sequences a lane computes side by side.
func (s *metrics) observeBatch(together int) { s.batchSize.Observe(float64(together)) }

func (s *metrics) handler() http.Handler {
	return promhttp.HandlerFor(s.registry, promhttp.HandlerOpts{})
}

// instrument returns a handler that also counts and times the requests of h.
func (s *metrics) instrument(path string, h http.HandlerFunc) http.Handler {
	labels := prometheus.Labels{"path": path}
	return promhttp.InstrumentHandlerDuration(s.seconds.MustCurryWith(labels),
		promhttp.InstrumentHandlerCounter(s.requests.MustCurryWith(labels), h))
}
