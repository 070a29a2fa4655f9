package attempts

import (
	"bytes"
	"maps"
	"slices"
	"sync"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

// memoryIndex is an index in memory, for simulations.
type memoryIndex struct {
	mu      sync.RWMutex         // guards the fields below
	newest  uint64               // Seq of the last attempt
	ids     map[[2]string]uint64 // Seq by student and wire.AttemptKey
	entries map[string][]entry   // by student, in order
	maskKey []byte
}

func newMemoryIndex() *memoryIndex {
	return &memoryIndex{ids: map[[2]string]uint64{}, entries: map[string][]entry{}}
}

func (m *memoryIndex) through() (uint64, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.newest, nil
}

func (m *memoryIndex) add(attempts []wire.Attempt) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, a := range attempts {
		if a.Seq <= m.newest {
			continue
		}
		if a.Seq != m.newest+1 {
			return gapError(m.newest, a.Seq)
		}
		m.newest = a.Seq
		if a.Student == "" { // an erased attempt
			continue
		}
		m.ids[[2]string{a.Student, a.Key()}] = a.Seq
		entries := m.entries[a.Student]
		m.entries[a.Student] = append(entries, entryOf(&a, lastProgress(entries)))
	}
	return nil
}

func (m *memoryIndex) seqOf(student, key string) (uint64, bool, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	seq, ok := m.ids[[2]string{student, key}]
	return seq, ok, nil
}

// lastProgress returns the progress after a student's last entry.
func lastProgress(entries []entry) progress {
	if len(entries) == 0 {
		return progress{}
	}
	return entries[len(entries)-1].progress
}

func (m *memoryIndex) last(student string) (studentEnd, uint64, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	entries := m.entries[student]
	return studentEnd{count: uint64(len(entries)), progress: lastProgress(entries)}, m.newest, nil
}

func (m *memoryIndex) position(student string, seq uint64) (uint64, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return countBeforeSeq(m.entries[student], seq), nil
}

func (m *memoryIndex) window(student string, from, to uint64, visit func(*entry)) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	entries := m.entries[student]
	if to > uint64(len(entries)) || from > to {
		return missingAttemptsError(from, to)
	}
	for position := from; position < to; position++ {
		visit(&entries[position])
	}
	return nil
}

func (m *memoryIndex) seqsOf(mask []byte) (seqs []uint64, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for student, entries := range m.entries {
		if bytes.Equal(access.MaskStudent(m.maskKey, student), mask) {
			for k := range entries {
				seqs = append(seqs, entries[k].Seq)
			}
		}
	}
	return seqs, nil
}

func (m *memoryIndex) forget(key []byte, masks [][]byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.entries, func(student string, _ []entry) bool {
		studentMask := access.MaskStudent(key, student)
		return slices.ContainsFunc(masks, func(mask []byte) bool { return bytes.Equal(mask, studentMask) })
	})
	maps.DeleteFunc(m.ids, func(id [2]string, _ uint64) bool {
		student := id[0]
		return m.entries[student] == nil
	})
	return nil
}

func (*memoryIndex) format() []byte { return nil }

func (m *memoryIndex) maskWith(key []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.maskKey = key
	return nil
}

func (m *memoryIndex) students(after []byte, limit int) (found []maskedStudent, through uint64, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for student, entries := range m.entries {
		summary := lastProgress(entries)
		s := maskedStudent{
			mask:  access.MaskStudent(m.maskKey, student),
			count: uint64(len(entries)) - summary.Corrections,
			last:  summary.Newest,
		}
		if bytes.Compare(s.mask, after) > 0 {
			found = append(found, s)
		}
	}
	slices.SortFunc(found, compareMasks)
	return found[:min(limit, len(found))], m.newest, nil
}

func (m *memoryIndex) close() error { return nil }

func (m *memoryIndex) idsOf(page []maskedStudent) (ids []string, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	byMask := map[string]string{}
	for student := range m.entries {
		byMask[string(access.MaskStudent(m.maskKey, student))] = student
	}
	for _, s := range page {
		ids = append(ids, byMask[string(s.mask)])
	}
	return ids, nil
}
