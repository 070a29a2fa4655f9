package chaos

import (
	"slices"
	"time"
)

// Stall is the longest gap in training progress after an event.
type Stall struct {
	Event string
	For   time.Duration
}

// stallWindow is how long after an event a stall is still attributed to that event.
const stallWindow = 2 * time.Second

// findStalls returns, for each event, the longest pause in training that the event caused. A pause is attributed to the
// last event that occurred before the next step was due, going by the median step time.
func findStalls(all []Step, hits []Hit, workers int) (found []Stall) {
	news := advancingSteps(all)
	usual := medianStep(news)
	longest := make([]time.Duration, len(hits))
	for n := 1; n < len(news); n++ {
		a, b := news[n-1].At, news[n].At
		for k, h := range slices.Backward(hits) {
			if since := a.Sub(h.At); since > -usual {
				if since < stallWindow {
					longest[k] = max(longest[k], b.Sub(a))
				}
				break
			}
		}
	}
	for k, h := range hits {
		if longest[k] > 0 {
			found = append(found, Stall{h.name(workers), longest[k]})
		}
	}
	return found
}

// advancingSteps returns the steps that advance training. It omits steps that some worker had already completed.
func advancingSteps(all []Step) (news []Step) {
	for _, s := range all {
		if len(news) == 0 || s.compare(news[len(news)-1]) > 0 {
			news = append(news, s)
		}
	}
	return news
}

// medianStep returns the median time of a step.
func medianStep(news []Step) time.Duration {
	var gaps []time.Duration
	for n := 1; n < len(news); n++ {
		gaps = append(gaps, news[n].At.Sub(news[n-1].At))
	}
	if len(gaps) == 0 {
		return 0
	}
	slices.Sort(gaps)
	return quantile(gaps, 0.5)
}

// lease is the duration of a worker's lease.
const lease = 5 * time.Second

// name returns the category under which the hit's stall is reported. Hits in one category should cause similar stalls.
func (h Hit) name(workers int) string {
	e := h.Event
	ofWorkers := 0
	for _, id := range e.Nodes {
		if id[0] == 'w' {
			ofWorkers++
		}
	}
	switch {
	case h.Undo && e.Kind == Pause:
		return "worker goes on"
	case h.Undo && (e.Kind == Kill || e.Kind == Drain) && ofWorkers > 0, e.Kind == Join:
		return "worker joins"
	case h.Undo:
		return "link or coordinator is back"
	case ofWorkers >= workers && e.Kind != Slow:
		return "all workers: " + string(e.Kind)
	case ofWorkers == 0:
		return "leader: " + string(e.Kind)
	case e.Kind == Pause && e.For < lease:
		return "pause within the lease"
	case e.Kind == Pause:
		return "pause past the lease"
	default:
		return string(e.Kind)
	}
}
