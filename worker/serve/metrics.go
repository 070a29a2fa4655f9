package serve

import (
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// metrics holds the metrics of one replica. Each replica has its own registry, because one process may run several
// replicas.
type metrics struct {
	registry  *prometheus.Registry
	requests  *prometheus.CounterVec   // by path and status
	seconds   *prometheus.HistogramVec // by path
	batchSize prometheus.Histogram     // number of sequences that one inference goroutine computes at once
	steps     *prometheus.CounterVec   // by the source of the student's state
}

func newMetrics(model string, version int) *metrics {
	labels := prometheus.Labels{"model": model, "version": strconv.Itoa(version)}
	s := &metrics{
		registry: prometheus.NewRegistry(),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_replica_requests_total", Help: "Requests that this replica handled, by path and HTTP status code.", ConstLabels: labels,
		}, []string{"path", "code"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "cohort_replica_request_seconds", Help: "Request latency, from receiving the header to the end of the response.",
			ConstLabels: labels,
			Buckets:     []float64{.0005, .001, .002, .003, .005, .0075, .01, .025, .05, .1, .25, .5, 1, 2.5, 10, 60},
		}, []string{"path"}),
		batchSize: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "cohort_replica_batch_sequences", Help: "Number of sequences in a batch, observed whenever a sequence joins the batch.",
			ConstLabels: labels,
			Buckets:     []float64{1, 2, 4, 6, 8, 10, 12},
		}),
		steps: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_replica_steps_total", Help: "Updates of student states, by source: 'state' (cached), 'window' (replayed from history) or 'need' (history requested from the gateway).", ConstLabels: labels,
		}, []string{"from"}),
	}
	s.registry.MustRegister(s.requests, s.seconds, s.batchSize, s.steps)
	return s
}

// addGauges adds the gauges that read the model's queue and the state cache.
func (s *metrics) addGauges(m *servedModel, st *stateCache) {
	gauge := func(name, help string, value func() float64) {
		s.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	gauge("cohort_replica_queue_sequences", "Number of sequences that are waiting for a batch slot.", func() float64 { return float64(m.Queued()) })
	gauge("cohort_replica_states", "Number of students whose state is cached.", func() float64 {
		students, _ := st.size()
		return float64(students)
	})
	gauge("cohort_replica_state_bytes", "Memory used by cached student states.", func() float64 {
		_, bytes := st.size()
		return float64(bytes)
	})
}

// observeBatch records how many sequences a lane computes side by side.
func (s *metrics) observeBatch(together int) { s.batchSize.Observe(float64(together)) }

// observeStep counts and times a step from a stream, as instrument does for POST /v1/step.
func (s *metrics) observeStep(status int, took time.Duration) {
	s.requests.WithLabelValues("/v1/step", strconv.Itoa(status)).Inc()
	s.seconds.WithLabelValues("/v1/step").Observe(took.Seconds())
}

func (s *metrics) handler() http.Handler {
	return promhttp.HandlerFor(s.registry, promhttp.HandlerOpts{})
}

// instrument returns a handler that also counts and times the requests of h.
func (s *metrics) instrument(path string, h http.HandlerFunc) http.Handler {
	labels := prometheus.Labels{"path": path}
	return promhttp.InstrumentHandlerDuration(s.seconds.MustCurryWith(labels),
		promhttp.InstrumentHandlerCounter(s.requests.MustCurryWith(labels), h))
}
