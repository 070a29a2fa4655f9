package gateway

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// metrics are the Prometheus metrics of this gateway.
type metrics struct {
	requests        *prometheus.CounterVec   // by path, model, version and status
	seconds         *prometheus.HistogramVec // by path and model
	replicaRequests *prometheus.CounterVec   // requests to replicas, by model, version and outcome

	answers, finished, stuck *prometheus.CounterVec // learningOutcomes, by model and version
}

func newMetrics() *metrics {
	return &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_gateway_requests_total",
			Help: "Requests that this gateway handled, by path, model, model version and HTTP status code.",
		}, []string{"path", "model", "version", "code"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "cohort_gateway_request_seconds",
			Help:    "Request latency, from receiving the header to the end of the response.",
			Buckets: []float64{.0005, .001, .002, .003, .005, .0075, .01, .025, .05, .1, .25, .5, 1, 2.5, 10},
		}, []string{"path", "model"}),
		replicaRequests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_gateway_replica_requests_total",
			Help: "Requests to replicas, by outcome: answered or failed. A failed request is retried on another replica.",
		}, []string{"model", "version", "outcome"}),
		answers: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_gateway_answers_total",
			Help: "New answers whose learning outcomes were counted. Resent attempts and corrections are not new.",
		}, []string{"model", "version"}),
		finished: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_gateway_skills_finished_total",
			Help: "Times that a student finished a skill with a new answer.",
		}, []string{"model", "version"}),
		stuck: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cohort_gateway_skills_stuck_total",
			Help: "Times that a student became stuck on a skill with a new answer.",
		}, []string{"model", "version"}),
	}
}

// addOutcomes also adds zeros, because Prometheus cannot see the increase with which a series first appears.
func (m *metrics) addOutcomes(model string, version int, o learningOutcomes) {
	number := strconv.Itoa(version)
	m.answers.WithLabelValues(model, number).Add(float64(o.answers))
	m.finished.WithLabelValues(model, number).Add(float64(o.finished))
	m.stuck.WithLabelValues(model, number).Add(float64(o.stuck))
}

// Metrics returns the gateway's metrics, which the coordinator registers.
func (g *Gateway) Metrics() []prometheus.Collector {
	m := g.metrics
	return []prometheus.Collector{g.indexLag(), m.requests, m.seconds, m.replicaRequests, m.answers, m.finished, m.stuck}
}

func (g *Gateway) indexLag() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cohort_gateway_index_lag",
		Help: "Sealed attempts that this coordinator's index lacks. Above 50,000 the coordinator is not ready.",
	}, func() float64 { return float64(g.Attempts.IndexLag()) })
}

// recorder records the status code of a response.
type recorder struct {
	http.ResponseWriter
	status int
}

// WriteHeader implements http.ResponseWriter.
func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

// instrument wraps a handler to count and time its requests. The model and version labels come from the response
// headers, because labels from the request could create an unbounded number of time series.
func (g *Gateway) instrument(path string, serve func(http.ResponseWriter, *http.Request) error) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		rec := &recorder{ResponseWriter: w, status: http.StatusOK}
		start := time.Now()
		err := serve(rec, r)
		if err != nil {
			rec.status = service.APIError(err).Code.Status()
		}
		if errors.Is(err, errBusyStudent) {
			w.Header().Set("Retry-After", "1")
		}
		model := w.Header().Get(wire.HeaderModel)
		version := w.Header().Get(headerVersion)
		g.metrics.requests.WithLabelValues(path, model, version, strconv.Itoa(rec.status)).Inc()
		g.metrics.seconds.WithLabelValues(path, model).Observe(time.Since(start).Seconds())
		return err
	}
}

// setVersionHeaders tells the client which model version handled the request.
func setVersionHeaders(w http.ResponseWriter, model string, version int) {
	w.Header().Set(wire.HeaderModel, model)
	w.Header().Set(headerVersion, strconv.Itoa(version))
}
