package audit

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"cohort/coordinator/wire"
)

// Verify reads the entire trail and reports the first corrupt or missing line. known is the cluster's record of the
// trail and may be nil. Verify also reports each line that known lists but the trail lacks.
func (l *Log) Verify(known *wire.AuditTrail) (wire.AuditCheck, error) {
	c := wire.AuditCheck{Coordinator: l.Node}
	var heads []wire.AuditHead
	if known != nil {
		heads = append(append(heads, known.Lost...), known.Head)
		c.Head = &known.Head
		c.Removed = known.Removed
	}
	end := l.Head() // the last line to check; lines appended during the check are ignored
	files, err := l.files()
	if err != nil {
		return c, fmt.Errorf("verify audit trail: %w", err)
	}
	v := verifier{end: end, heads: map[uint64][]wire.AuditHead{}, found: map[wire.AuditHead]bool{}}
	if c.Removed != nil {
		v.removed = *c.Removed
	}
	for _, h := range heads {
		v.heads[h.Seq] = append(v.heads[h.Seq], h)
	}
	for _, f := range files {
		more, err := f.eachLine(0, func(text []byte) bool { return v.check(f, text) })
		if err != nil {
			v.broken = true
			v.fail(f.path, v.last.Seq+1, "line %d cannot be read: %v", v.last.Seq+1, err)
		}
		if v.broken || !more {
			break
		}
	}
	c.First, c.Last = v.first, v.last.Seq
	v.checkEnd()
	for _, h := range heads {
		if !v.found[h] && h.Seq >= v.first && (!v.broken || h.Seq <= v.last.Seq) {
			v.fail("", h.Seq, "line %d differs from the line that the cluster recorded: the trail was truncated or rewritten, or its disk was lost", h.Seq)
			v.faults[len(v.faults)-1].Time = h.Time
		}
	}
	c.Faults = v.faults
	return c, nil
}

// Has reports whether the trail contains a line with the number and hash of h.
func (l *Log) Has(h wire.AuditHead) (has bool, err error) {
	files, err := l.files()
	if err != nil {
		return false, err
	}
	for _, f := range slices.Backward(files) {
		if f.first > h.Seq {
			continue
		}
		_, err = f.eachLine(f.offsetOf(h.Seq), func(text []byte) bool {
			n := numberOf(text)
			has = n == h.Seq && hashLine(text) == h.Hash
			return n < h.Seq
		})
		return has, err
	}
	return false, nil
}

// verifier checks one line after another.
type verifier struct {
	end     wire.AuditHead              // the last line that was written
	removed wire.AuditHead              // the last line that the retention rules removed
	heads   map[uint64][]wire.AuditHead // heads that the cluster recorded, by line number
	found   map[wire.AuditHead]bool     // the heads that were found in the trail
	first   uint64                      // number of the first line
	last    wire.AuditHead              // the last line that was checked
	broken  bool                        // the chain is broken after last, so checking has stopped
	faults  []wire.AuditFault
}

// check verifies the next line and reports whether to continue.
func (v *verifier) check(f file, text []byte) (more bool) {
	if v.last.Seq == v.end.Seq {
		return false
	}
	want := v.last.Seq + 1
	var line struct {
		Seq    uint64 `json:"seq"`
		Before string `json:"before"`
		Time   int64  `json:"time"`
	}
	err := json.Unmarshal(text, &line)
	if v.first == 0 && line.Seq > 1 && line.Seq <= v.removed.Seq+1 {
		want = line.Seq
		v.last = v.removed
		if line.Seq <= v.removed.Seq { // the retention rules have not finished deleting the old files
			v.last = wire.AuditHead{Seq: line.Seq - 1, Hash: line.Before}
		}
	}
	switch missing := v.first == 0 && line.Seq > v.removed.Seq+1; {
	case err != nil || line.Seq == 0:
		v.broken = true
		v.fail(f.path, want, "line %d cannot be read", want)
	case missing:
		v.fail(f.path, v.removed.Seq+1, "lines %d to %d are missing: they were moved or deleted", v.removed.Seq+1, line.Seq-1)
		v.faults[0].Time = line.Time
	case line.Seq != want:
		v.broken = true
		v.fail(f.path, want, "line %d is missing: the next line is %d", want, line.Seq)
	case line.Before != v.last.Hash:
		v.broken = true
		v.fail(f.path, line.Seq, "line %d does not match the hash of the previous line: one of the two was changed", line.Seq)
	}
	if v.broken {
		return false
	}
	if v.first == 0 {
		v.first = line.Seq
	}
	v.last = wire.AuditHead{Seq: line.Seq, Hash: hashLine(text)}
	for _, h := range v.heads[line.Seq] {
		v.found[h] = h.Hash == v.last.Hash
	}
	return true
}

// checkEnd verifies that the last line in the files is the last line that was written.
func (v *verifier) checkEnd() {
	switch {
	case v.broken:
	case v.last.Seq != v.end.Seq:
		v.fail("", v.last.Seq+1, "line %d is missing, although %d lines were written", v.last.Seq+1, v.end.Seq)
	case v.last != v.end:
		v.fail("", v.last.Seq, "line %d was changed", v.last.Seq)
	}
}

func (v *verifier) fail(path string, seq uint64, format string, args ...any) {
	fault := wire.AuditFault{Seq: seq, Text: fmt.Sprintf(format, args...)}
	if path != "" {
		fault.File = filepath.Base(path)
	}
	v.faults = append(v.faults, fault)
}
