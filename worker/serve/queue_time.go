package serve

import (
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"cohort/coordinator/serving/scoring"
)

// workMeter estimates how long a request has waited for the replica's other requests. The wait cannot be measured
// directly, because a lane computes several sequences side by side. It is safe for concurrent use.
type workMeter struct {
	lanes int64
	done  atomic.Int64 // the work of all finished requests
}

// workStart is the moment at which the network receives a request.
type workStart struct {
	at   time.Time
	done int64
}

func (m *workMeter) start() workStart { return workStart{at: time.Now(), done: m.done.Load()} }

// finish counts a request's work, and returns its estimated wait. The unit of work is one answer. A request counts as one
// more answer, because even an empty request makes a prediction.
//
// If the request's lane has done ten times the request's work in the meantime, nine tenths of the time were spent on others.
func (m *workMeter) finish(start workStart, answers int) time.Duration {
	own := int64(answers) + 1
	all := m.done.Add(own) - start.done
	ownFraction := min(1, float64(own*m.lanes)/float64(all))
	return time.Duration((1 - ownFraction) * float64(time.Since(start.at)))
}

// reportQueueTime sets scoring.HeaderQueueTime in the response, if the request asks for it.
func reportQueueTime(w http.ResponseWriter, req *http.Request, waited time.Duration) {
	if req.Header.Get(scoring.HeaderQueueTime) != "" {
		w.Header().Set(scoring.HeaderQueueTime, strconv.FormatInt(waited.Microseconds(), 10))
	}
}
