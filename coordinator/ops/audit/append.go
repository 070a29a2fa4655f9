package audit

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable"
)

// Append appends lines to the trail atomically: if it returns an error, no line was appended. It sets the fields Seq,
// Before and Node of each line. If a line's Log field is 0, it also sets Log and Summed to the trail's current Raft
// indexes.
func (l *Log) Append(lines ...wire.AuditLine) error {
	l.mu.Lock()
	return l.appendAndUnlock(lines)
}

// appendAndUnlock is like Append for a caller that holds mu.
func (l *Log) appendAndUnlock(lines []wire.AuditLine) error {
	err := l.append(lines)
	if err == nil {
		l.failure.Store(nil)
		l.mu.Unlock()
		return nil
	}
	err = fmt.Errorf("append to audit trail: %w", err)
	l.failure.Store(&err)
	l.mu.Unlock()
	l.reportFailure(err)
	return err
}

// append does the work of Append. The caller holds mu.
func (l *Log) append(lines []wire.AuditLine) error {
	head := l.head
	position := l.position
	summed := l.summed
	var text []byte
	for _, line := range lines {
		line.Seq = head.Seq + 1
		line.Before = head.Hash
		line.Node = l.Node
		if line.Log == 0 {
			line.Log = position
			line.Summed = summed
		} else {
			position = max(position, line.Log)
			summed = cmp.Or(line.Summed, line.Log)
		}
		if line.Summed == line.Log {
			line.Summed = 0
		}
		one, err := json.Marshal(line)
		if err != nil {
			return fmt.Errorf("encode line: %w", err)
		}
		head = wire.AuditHead{Seq: line.Seq, Hash: hashLine(one)}
		text = append(append(text, one...), '\n')
	}
	if l.BeforeWrite != nil {
		if err := l.BeforeWrite(); err != nil {
			return err
		}
	}
	if err := l.prepareFile(); err != nil {
		return err
	}
	if _, err := l.file.Write(text); err != nil {
		l.torn = true
		return errors.Join(err, l.removePartialLine())
	}
	l.size += int64(len(text))
	l.head = head
	l.position = position
	l.marked = position
	l.summed = summed
	l.dirty = true
	close(l.changed)
	l.changed = make(chan struct{})
	return nil
}

// hashLine returns the SHA-256 of a line, which must not include the newline.
func hashLine(line []byte) string {
	sum := sha256.Sum256(line)
	return hex.EncodeToString(sum[:])
}

// removePartialLine removes the partial line left by a failed write. The caller holds mu.
func (l *Log) removePartialLine() error {
	if !l.torn {
		return nil
	}
	if err := l.file.Truncate(l.size); err != nil {
		return fmt.Errorf("remove a partial line: %w", err)
	}
	l.torn = false
	return nil
}

// fileName returns the name of a trail file. first is the sequence number of the file's first line.
func fileName(first uint64) string { return fmt.Sprintf("%020d.jsonl", first) }

// rotationAge is the age at which a file is rotated, so that old lines can be archived and removed.
const rotationAge = 24 * time.Hour

// prepareFile makes l.file ready for appending. It removes a partial line, and rotates the file if it is too large or
// too old. The caller holds mu.
func (l *Log) prepareFile() error {
	if l.file != nil {
		if err := l.removePartialLine(); err != nil || (l.size < l.FileSize && (l.size == 0 || time.Since(l.begun) < rotationAge)) {
			return err
		}
	}
	return l.startFile()
}

// rotate ends the newest file, and returns the trail's head at that moment.
func (l *Log) rotate() (wire.AuditHead, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.removePartialLine(); err != nil || l.size == 0 {
		return l.head, err
	}
	return l.head, l.startFile()
}

// startFile syncs and closes the newest file, and starts the next file. The caller holds mu.
func (l *Log) startFile() error {
	path := filepath.Join(l.Dir, fileName(l.head.Seq+1))
	next, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if l.file != nil {
		if err := errors.Join(l.file.Sync(), l.file.Close()); err != nil {
			l.Logger.Warn("an audit trail file was not closed cleanly", "error", err)
		}
	}
	l.file = next
	l.size = 0
	l.begun = time.Now()
	return durable.SyncDir(l.Dir)
}
