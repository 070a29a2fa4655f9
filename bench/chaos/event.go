package chaos

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cohort/bench/proxy"
)

// Kind is the type of a fault or membership change.
type Kind string

// The kinds of events. All but Join are undone after a while.
const (
	Kill  Kind = "kill"  // SIGKILL, then a restart
	Pause Kind = "pause" // SIGSTOP, then SIGCONT
	Drain Kind = "drain" // SIGTERM, then a restart
	Join  Kind = "join"  // a new worker starts
	Cut   Kind = "cut"   // traffic to and from the peers is dropped silently
	Reset Kind = "reset" // connections to the peers are reset, and new ones are refused
	Slow  Kind = "slow"  // traffic to and from the peers is delayed
	Flip  Kind = "flip"  // a bit of the kernels flips in memory, then a restart
)

// Leader is a placeholder in Event.Nodes for the coordinator that is the leader when the event starts.
const Leader = "leader"

// slowLinkDelay is the one-way delay of a slow link.
const slowLinkDelay = 20 * time.Millisecond

// Event is a fault or membership change that affects nodes while a job trains.
type Event struct {
	At    time.Duration // start time, relative to the start of training
	Kind  Kind
	Nodes []string
	From  []string      // for Cut, Reset and Slow: the nodes at the other end of the affected links; empty means all nodes
	For   time.Duration // how long the fault lasts
}

// String returns a line such as "1.5s cut w1 from w2 for 3s".
func (e Event) String() string {
	text := fmt.Sprintf("%v %s %s", e.At, e.Kind, strings.Join(e.Nodes, ","))
	if len(e.From) > 0 {
		text += " from " + strings.Join(e.From, ",")
	}
	if e.For > 0 {
		text += fmt.Sprintf(" for %v", e.For)
	}
	return text
}

// Schedule lists the events during one job.
type Schedule []Event

func (s Schedule) String() string {
	if len(s) == 0 {
		return "nothing"
	}
	lines := make([]string, len(s))
	for k, e := range s {
		lines[k] = e.String()
	}
	return strings.Join(lines, "; ")
}

// condition returns the link condition for a kind of event.
func (k Kind) condition() proxy.Condition {
	switch k {
	case Cut:
		return proxy.Condition{Cut: proxy.Silent}
	case Reset:
		return proxy.Condition{Cut: proxy.Reset}
	case Slow:
		return proxy.Condition{Delay: slowLinkDelay}
	default:
		return proxy.Condition{}
	}
}

// moment is the start or the end of an event.
type moment struct {
	at   time.Duration
	undo bool
	Event
}

// moments returns the starts and ends of the events in chronological order.
func (s Schedule) moments() []moment {
	var all []moment
	for _, e := range s {
		all = append(all, moment{e.At, false, e})
		if e.Kind != Join {
			all = append(all, moment{e.At + e.For, true, e})
		}
	}
	slices.SortStableFunc(all, func(a, b moment) int { return int(a.at - b.at) })
	return all
}
