package audit

import (
	"time"

	"cohort/coordinator/wire"
)

// MarkPosition durably stores the index up to which the Raft log is recorded, and returns that index. A restart resumes
// after the index, so the entries up to it may be deleted.
func (l *Log) MarkPosition() (index uint64, err error) {
	l.mu.Lock()
	index = l.summed
	marked := l.position == l.marked
	l.mu.Unlock()
	if !marked {
		if err := l.Append(wire.AuditLine{Kind: wire.AuditPosition, Time: time.Now().UnixMilli()}); err != nil {
			return 0, err
		}
	}
	return index, l.sync()
}
