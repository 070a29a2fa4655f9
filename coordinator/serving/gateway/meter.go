package gateway

import (
	"cmp"
	"math/bits"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// Windows of the live statistics, and the size of their histograms.
const (
	windowSeconds  = 10              // period over which requests are counted, in seconds
	maxAnswers     = 1000            // maximum number of student answers that are kept
	answerAge      = 5 * time.Minute // age after which a student's answer no longer counts
	latencyBuckets = 208             // number of latency buckets
)

// version identifies a version of a model.
type version struct {
	model   string
	version int
}

// meters holds this gateway's live statistics by version.
type meters struct {
	mu        sync.Mutex // guards the field below
	byVersion map[version]*meter
}

// get returns the meter of a version, and creates it if there is none.
func (m *meters) get(model string, v int) *meter {
	m.mu.Lock()
	defer m.mu.Unlock()
	key := version{model: model, version: v}
	if m.byVersion[key] == nil {
		m.byVersion[key] = &meter{created: time.Now()}
	}
	return m.byVersion[key]
}

// windows returns the recent statistics by model and version. An empty model name selects all models. It also removes
// meters that have no recent data and are older than answerAge.
func (m *meters) windows(now time.Time, model string) map[string]map[int]wire.LiveWindow {
	m.mu.Lock()
	defer m.mu.Unlock()
	byModel := map[string]map[int]wire.LiveWindow{}
	for key, versionMeter := range m.byVersion {
		if model != "" && key.model != model {
			continue
		}
		w := versionMeter.window(now)
		if w.Requests == 0 && w.Answers == 0 {
			if now.Sub(versionMeter.created) > answerAge {
				delete(m.byVersion, key)
			}
			continue
		}
		if byModel[key.model] == nil {
			byModel[key.model] = map[int]wire.LiveWindow{}
		}
		byModel[key.model][key.version] = w
	}
	return byModel
}

// meter counts the requests to one model version, and compares the version's predictions with the students' actual
// answers.
type meter struct {
	created time.Time

	mu      sync.Mutex                 // guards the fields below
	seconds [windowSeconds]secondStats // ring buffer, by Unix second modulo windowSeconds
	answers [maxAnswers]outcome        // ring buffer
	next    int                        // index of the oldest element of answers, which is overwritten next
}

// secondStats holds the request statistics of one second.
type secondStats struct {
	at               int64 // Unix seconds
	requests, errors int64
	latency          [latencyBuckets]int64 // number of requests by latencyBucket
}

// outcome is a student's answer with the prediction that was made before it.
type outcome struct {
	at      int64   // Unix nanoseconds; 0: the entry is empty
	p       float64 // predicted probability of a correct answer
	correct bool    // the answer was correct
}

// addRequest counts a request with the given latency.
func (m *meter) addRequest(now time.Time, took time.Duration, failed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := &m.seconds[now.Unix()%windowSeconds]
	if s.at != now.Unix() {
		*s = secondStats{at: now.Unix()}
	}
	s.requests++
	if failed {
		s.errors++
	}
	s.latency[latencyBucket(took)]++
}

// addAnswer counts a student's answer. p is the P(correct) that was predicted for it.
func (m *meter) addAnswer(p float64, correct bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.answers[m.next] = outcome{at: time.Now().UnixNano(), p: p, correct: correct}
	m.next = (m.next + 1) % maxAnswers
}

// window sums the requests and answers that have not expired at the given time.
func (m *meter) window(now time.Time) wire.LiveWindow {
	m.mu.Lock()
	defer m.mu.Unlock()
	windowStart := time.Unix(now.Unix()-windowSeconds+1, 0) // the current second is incomplete
	w := wire.LiveWindow{
		Since:   max(m.created.UnixMilli(), windowStart.UnixMilli()),
		Latency: make([]int64, latencyBuckets),
	}

	for k := range m.seconds {
		second := &m.seconds[k]
		if second.at <= now.Unix()-windowSeconds {
			continue
		}
		w.Requests += second.requests
		w.Errors += second.errors
		for bucket, count := range second.latency {
			w.Latency[bucket] += count
		}
	}
	length := max(now.Sub(time.UnixMilli(w.Since)), time.Second) // a new meter's first request is not a burst
	w.Rate = float64(w.Requests) / length.Seconds()

	for _, answer := range m.answers {
		if answer.at == 0 || now.UnixNano()-answer.at > int64(answerAge) {
			continue
		}
		if w.Answers == 0 {
			w.ByProbability = &wire.AnswerCounts{}
		}
		w.Answers++
		w.ByProbability.Count(answer.p, answer.correct)
		w.Predicted += answer.p
		if answer.correct {
			w.Right++
		}
	}
	return w
}

// latencyBucket returns the histogram bucket of a latency. Below 16 µs, each microsecond has its own bucket. From 16
// µs, each power of two is divided into 8 buckets. The last bucket also takes all longer latencies.
func latencyBucket(d time.Duration) int {
	us := uint64(max(d.Microseconds(), 0))
	if us < 8 { // the formula below needs at least four bits
		return int(us)
	}
	shift := bits.Len64(us) - 4
	topBits := int(us >> shift) // the four highest bits: 8 to 15
	return min(shift*8+topBits, latencyBuckets-1)
}

// bucketEnd returns the end of a bucket in microseconds, which is the start of the next one.
func bucketEnd(bucket int) int64 {
	if bucket < 16 {
		return int64(bucket) + 1
	}
	// Invert latencyBucket.
	shift := bucket/8 - 1
	topBits := bucket - shift*8
	return int64(topBits+1) << shift
}

// liveStatistics merges the statistics that several gateways have reported for version v.
func liveStatistics(v int, windows []wire.LiveWindow) wire.LiveStats {
	s := wire.LiveStats{Version: v}
	var histogram [latencyBuckets]int64
	var answers wire.AnswerCounts
	for _, w := range windows {
		if s.Since == 0 || w.Since < s.Since {
			s.Since = w.Since
		}
		s.Requests += w.Requests
		s.Rate += cmp.Or(w.Rate, float64(w.Requests)/windowSeconds)
		s.Errors += w.Errors
		s.Predicted += w.Predicted
		s.Right += w.Right
		s.Answers += w.Answers
		if w.ByProbability != nil {
			answers.Add(w.ByProbability)
		}
		for bucket, count := range w.Latency[:min(len(w.Latency), latencyBuckets)] {
			histogram[bucket] += count
		}
	}
	if auc, ok := answers.AUC(); ok {
		s.AUC = &auc
	}
	s.P99MS = p99Millis(histogram[:], s.Requests)
	return s
}

// p99Millis returns the 99th percentile of a latency histogram in milliseconds, rounded up to the end of its bucket.
// requests is the sum of the histogram's counts. The result is 0 if there are no requests.
func p99Millis(histogram []int64, requests int64) float64 {
	if requests <= 0 {
		return 0
	}
	remaining := requests - requests/100 // rank of the request at the 99th percentile
	for bucket, count := range histogram {
		remaining -= count
		if remaining <= 0 {
			return float64(bucketEnd(bucket)) / 1000
		}
	}
	return 0
}

// countRequest counts a request to a version that began at start and ends now.
func (g *Gateway) countRequest(model string, v int, start time.Time, failed bool) {
	now := time.Now()
	g.meters.get(model, v).addRequest(now, now.Sub(start), failed)
}
