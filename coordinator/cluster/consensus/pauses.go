package consensus

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// pauseTick is how often a member notes that its process runs. A pause is up to so much longer than what is measured.
	pauseTick = 100 * time.Millisecond
	// pauseWindow is how long a pause is remembered.
	pauseWindow = 2 * time.Second
)

// pauses measures for how long this process has not run, as on a machine with too much to do. The
// others seem to be silent then, though they are not.
type pauses struct {
	at      atomic.Int64 // when the longest pause ended, Unix nanoseconds
	longest atomic.Int64 // nanoseconds

	mu    sync.Mutex  // guards below
	ran   time.Time   // when the process was last known to run
	timer *time.Timer // calls noteRunning where no heartbeat does; nil: closed
}

// watchPauses starts to measure. The caller must call close.
func watchPauses() *pauses {
	p := &pauses{ran: time.Now()}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer = time.AfterFunc(pauseTick, p.noteRunning)
	return p
}

// noteRunning notes that this process runs. Raft's heartbeats call it, so that an idle member need not wake up for the
// timer. It does nothing if pauses are not measured.
func (p *pauses) noteRunning() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer == nil {
		return
	}
	now := time.Now()
	p.note(now, now.Sub(p.ran)-pauseTick)
	p.ran = now
	p.timer.Reset(pauseTick)
}

// note keeps a pause if it is longer than all others within the window.
func (p *pauses) note(now time.Time, d time.Duration) {
	if int64(d) >= p.longest.Load() || now.UnixNano()-p.at.Load() > int64(pauseWindow) {
		p.longest.Store(int64(d))
		p.at.Store(now.UnixNano())
	}
}

// recent returns the longest pause of the last seconds.
func (p *pauses) recent() time.Duration { return max(time.Duration(p.longest.Load()), 0) }

func (p *pauses) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
}
