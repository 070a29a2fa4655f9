package audit

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/storage/badblock"
)

// begun returns the time of the file's first line.
func (f file) begun() time.Time {
	var first wire.AuditLine
	_, err := f.eachLine(0, func(text []byte) bool {
		_ = json.Unmarshal(text, &first) // for a corrupt line, the file's modification time is used
		return false
	})
	if err != nil || first.Time == 0 {
		return f.at
	}
	return time.UnixMilli(first.Time)
}

// tornSuffix is the suffix of the files to which Log.repair moves a partial last line.
const tornSuffix = ".torn"

// repair opens the trail's newest file and restores the head and the Raft indexes from its last complete line. Any
// bytes after that line are moved to a separate file.
func (l *Log) repair() error {
	files, err := l.files()
	if err != nil {
		return err
	}
	return l.repairFiles(files)
}

// repairFiles implements repair for the trail's files, oldest first.
func (l *Log) repairFiles(files []file) error {
	removed := int64(0)
	unreadable := ""
	for k, f := range slices.Backward(files) {
		last, end, err := findLastLine(f.path)
		if badblock.Is(err) {
			unreadable = filepath.Base(f.path)
			if err := replaceUnreadable(f.path); err != nil {
				return err
			}
			last, end, err = findLastLine(f.path)
		}
		if err != nil {
			return err
		}
		removed += f.size - end
		if err := movePartialLine(f, end); err != nil {
			return err
		}
		if last == nil && k > 0 { // the process died while starting this file
			if err := os.Remove(f.path); err != nil {
				return err
			}
			continue
		}
		if l.file, err = os.OpenFile(f.path, os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
			return err
		}
		l.size = end
		l.head.Seq = f.first - 1
		l.begun = f.begun()
		if last != nil {
			l.head = wire.AuditHead{Seq: last.Seq, Hash: last.hash}
			l.position = last.Log
			l.marked = last.Log
			l.summed = cmp.Or(last.Summed, last.Log)
		}
		break
	}
	l.reportRepair(removed, unreadable)
	return nil
}

// reportRepair logs a repair, and records it in the trail. removed is the number of bytes after the last complete line,
// and unreadable is the name of a file with a bad block, or "".
func (l *Log) reportRepair(removed int64, unreadable string) {
	line := wire.AuditLine{Kind: wire.AuditRepair, Time: time.Now().UnixMilli()}
	switch {
	case unreadable != "":
		l.Logger.Error("the audit trail has a bad disk block", "file", filepath.Join(l.Dir, unreadable))
		line.Text = fmt.Sprintf("%s has a bad disk block, so lines may be missing: the original file was kept as %s", unreadable, unreadable+unreadableSuffix)
	case removed > 0:
		l.Logger.Warn("the audit trail ended in a partial line, which was moved to a file ending in "+tornSuffix, "folder", l.Dir, "bytes", removed)
		line.Text = fmt.Sprintf("a partial line of %d bytes followed the previous line and was moved to a file ending in %s: the process was killed, or the power failed", removed, tornSuffix)
	default:
		return
	}
	// The error is ignored: Append has logged it, and the coordinator can serve writes without a writable trail.
	_ = l.Append(line)
}

// movePartialLine moves the bytes after offset end to a separate file.
func movePartialLine(f file, end int64) error {
	if f.size == end {
		return nil
	}
	var text bytes.Buffer
	if _, err := badblock.CopyFile(&text, f.path); err != nil {
		return err
	}
	rest := text.Bytes()[min(end, int64(text.Len())):]
	if err := os.WriteFile(f.path+tornSuffix, rest, 0o600); err != nil {
		return err
	}
	return os.Truncate(f.path, end)
}

// lastLine is the last valid line of a file.
type lastLine struct {
	wire.AuditLine
	hash string
}

// findLastLine returns the last valid line of a file and the offset of its end. It returns nil and 0 if there is none.
func findLastLine(path string) (last *lastLine, end int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close() //nolint:errcheck // read only
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, 0, err
	}
	for length := int64(64 << 10); ; length *= 8 {
		start := max(0, size-length)
		text := make([]byte, size-start)
		if _, err := f.ReadAt(text, start); err != nil {
			return nil, 0, fmt.Errorf("read %s: %w", path, err)
		}
		if last, at := lastLineOf(text, start == 0); last != nil || start == 0 {
			return last, start + int64(at), nil
		}
	}
}

// lastLineOf returns the last valid line of text and the offset of its end. The bytes before the first newline count as
// a line only if whole is true, which means that text starts at the beginning of the file.
func lastLineOf(text []byte, whole bool) (*lastLine, int) {
	for {
		end := bytes.LastIndexByte(text, '\n')
		if end < 0 {
			return nil, 0
		}
		start := bytes.LastIndexByte(text[:end], '\n') + 1
		if start == 0 && !whole {
			return nil, 0
		}
		last := &lastLine{hash: hashLine(text[start:end])}
		if json.Unmarshal(text[start:end], &last.AuditLine) == nil && last.Seq > 0 && last.Seq < math.MaxInt64 {
			return last, end + 1
		}
		text = text[:start]
	}
}
