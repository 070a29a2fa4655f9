package lake

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/format/arrowipc"
)

// Eraser rewrites stored data without the erased students. The result is the data that would exist if those students
// had never been in the source. An Eraser is not safe for concurrent use.
type Eraser struct {
	// EditExtraction is an optional hook that may modify an extraction's manifest, x. It reports whether it did.
	EditExtraction func(ctx context.Context, hash string, x *Extraction) (changed bool, err error)

	// DropLost makes the Eraser rewrite a dataset that has a permanently lost part (ErrWrittenOff), even if the other
	// parts contain no erased student. Whenever a dataset is rewritten, its lost parts are omitted.
	DropLost bool

	// VisitAttempt, if set, is called for each attempt that Segment reads, before Segment clears an erased student's
	// attempt.
	VisitAttempt func(a *dataplane.Attempt, forgotten bool)

	// Clean has the hashes of files that contain no erased student. The Eraser does not search these files, and adds
	// each file that it finds to be clean. Erasers for the same students may share the map, but not concurrently.
	Clean map[string]bool

	blobs     Blobs
	forgotten dataplane.Forgotten
	holds     map[string][]string // maps a data file's hash to the erasure record IDs of the erased students in the file
	rewritten map[string]string   // caches the results of the dataset method, keyed by its id and join arguments
	lost      map[string]bool     // written-off files, and the manifests that refer to them
	renamed   map[string]bool     // IDs of the datasets in which the rewrite changed the spelling of skills or items
}

// NewEraser returns an Eraser of files in b.
func NewEraser(b Blobs, forgotten dataplane.Forgotten) *Eraser {
	return &Eraser{
		Clean: map[string]bool{}, blobs: b, forgotten: forgotten,
		holds: map[string][]string{}, rewritten: map[string]string{}, lost: map[string]bool{}, renamed: map[string]bool{},
	}
}

// IsRenamed reports whether rewriting dataset id changed the spelling of any remaining skill or item, for example from
// 12.0 to 12. Call it after Dataset.
func (e *Eraser) IsRenamed(id string) bool { return e.renamed[id] }

// IsIncomplete reports whether a file of a dataset, shard set or feature set was skipped because it is written off.
func (e *Eraser) IsIncomplete(id string) bool { return e.lost[id] }

// Holding returns the hashes of the files found so far that contain data of an erased student.
func (e *Eraser) Holding() (hashes []string) {
	for _, hash := range slices.Sorted(maps.Keys(e.holds)) {
		if len(e.holds[hash]) > 0 {
			hashes = append(hashes, hash)
		}
	}
	return hashes
}

// containsErased reports whether the file with the given hash contains erased students, and caches the result. On a
// cache miss it calls students, a callback that must read the file and pass every student in it to visit. Repeats are
// allowed.
func (e *Eraser) containsErased(hash, mask string, students func(visit func(student string)) error) (bool, error) {
	if hash == "" || e.Clean[hash] {
		return false, nil
	}
	if found, ok := e.holds[hash]; ok {
		return len(found) > 0, nil
	}
	last := ""
	found := []string{}
	err := students(func(student string) {
		if student == last {
			return
		}
		last = student
		if id := e.forgotten.FindMasked(mask, student); id != "" {
			found = append(found, id)
		}
	})
	if errors.Is(err, ErrWrittenOff) {
		e.lost[hash] = true
		err = nil
	}
	if err != nil {
		return false, err
	}
	e.Clean[hash] = len(found) == 0 && !e.lost[hash]
	e.holds[hash] = found
	return len(found) > 0, nil
}

// StudentsIn returns the erasure record IDs of the erased students in a dataset. Dataset must have been called for id
// first.
func (e *Eraser) StudentsIn(ctx context.Context, id string) (students []string, err error) {
	m, err := ReadManifest(ctx, e.blobs, id)
	if err != nil {
		return nil, err
	}
	for _, p := range m.Parts {
		students = append(students, e.holds[p.Hash]...)
	}
	slices.Sort(students)
	return slices.Compact(students), nil
}

// Dataset stores a copy of dataset id without the erased students, and returns the copy's ID. It returns id if the
// dataset contains no erased student, and "" if no student remains.
func (e *Eraser) Dataset(ctx context.Context, id string) (successor string, err error) {
	return e.dataset(ctx, id, true)
}

// dataset implements Dataset. If join is true, it also applies Events.JoinNumbers to the remaining events, which may
// rename 12.0 to 12.
func (e *Eraser) dataset(ctx context.Context, id string, join bool) (successor string, err error) {
	key := fmt.Sprint(id, join)
	if successor, ok := e.rewritten[key]; ok {
		return successor, nil
	}
	m, err := ReadManifest(ctx, e.blobs, id)
	if err != nil {
		return "", err
	}
	holding := make([]bool, len(m.Parts))
	affected := false
	for k, p := range m.Parts {
		holding[k], err = e.searchPart(ctx, m, k)
		if err != nil {
			return "", fmt.Errorf("dataset %s: %w", id, err)
		}
		if e.lost[p.Hash] {
			e.lost[id] = true
			m.Parts[k] = Part{}
		}
		affected = affected || holding[k] || (e.lost[id] && e.DropLost)
	}
	successor = id
	if affected {
		if successor, err = e.rewrite(ctx, id, m, holding, join); err != nil {
			return "", fmt.Errorf("dataset %s: %w", id, err)
		}
	}
	e.rewritten[key] = successor
	return successor, nil
}

func (e *Eraser) searchPart(ctx context.Context, m *Manifest, k int) (holds bool, err error) {
	return e.containsErased(m.Parts[k].Hash, m.Mask, func(visit func(string)) error {
		return m.ReadPart(ctx, e.blobs, k, func(v dataplane.Event) error {
			visit(v.Student)
			return nil
		})
	})
}

// SearchParts adds the parts of a dataset that contain erased students to Holding. It writes nothing, and skips missing parts.
func (e *Eraser) SearchParts(ctx context.Context, id string) error {
	m, err := ReadManifest(ctx, e.blobs, id)
	if err != nil {
		return err
	}
	for k := range m.Parts {
		if _, err := e.searchPart(ctx, m, k); err != nil && !errors.Is(err, ErrNotFound) {
			return fmt.Errorf("dataset %s: %w", id, err)
		}
	}
	return nil
}

// remaining summarizes the events of a dataset that remain after an erasure.
type remaining struct {
	items, skills map[string]bool
	students      int64
	elapsed       bool // true if any event has a response time
}

// eachRemaining calls visit for each event of part k whose student is not erased. first marks a student's first event.
func (e *Eraser) eachRemaining(ctx context.Context, m *Manifest, k int, visit func(v dataplane.Event, first bool) error) error {
	last := ""
	erased := false
	return m.ReadPart(ctx, e.blobs, k, func(v dataplane.Event) error {
		first := v.Student != last
		if first {
			last = v.Student
			erased = e.forgotten.FindMasked(m.Mask, v.Student) != ""
		}
		if erased {
			return nil
		}
		return visit(v, first)
	})
}

// rewrite stores a dataset without the erased students. holding[k] is true if part k contains any of them. Only those
// parts are rewritten, unless the erasure renames skills or items or removes the response time column.
func (e *Eraser) rewrite(ctx context.Context, id string, m *Manifest, holding []bool, join bool) (successor string, err error) {
	left := remaining{items: map[string]bool{}, skills: map[string]bool{}}
	hadElapsed := false
	for k := range m.Parts {
		if holding[k] {
			if err := m.ReadPart(ctx, e.blobs, k, func(v dataplane.Event) error { hadElapsed = hadElapsed || v.Elapsed > 0; return nil }); err != nil {
				return "", err
			}
		}
		err := e.eachRemaining(ctx, m, k, func(v dataplane.Event, first bool) error {
			if first {
				left.students++
			}
			left.items[v.Item] = true
			left.skills[v.Skill] = true
			left.elapsed = left.elapsed || v.Elapsed > 0
			return nil
		})
		if err != nil {
			return "", err
		}
	}
	if left.students == 0 {
		return "", nil
	}
	skills := slices.SortedFunc(maps.Keys(left.skills), dataplane.Shortlex)
	renamed := join && (joinChanges(slices.Collect(maps.Keys(left.items))) || joinChanges(skills))
	e.renamed[id] = e.renamed[id] || renamed
	if (hadElapsed && !left.elapsed) || renamed {
		return e.rewriteAll(ctx, m, join, func(*dataplane.Event) bool { return true })
	}
	changed := *m
	changed.Parts = slices.Clone(m.Parts)
	changed.Skills = skills
	changed.Students = left.students
	changed.Events = 0
	for k := range changed.Parts {
		if holding[k] {
			events := NewEvents()
			events.storesUpdated = true
			if err := e.eachRemaining(ctx, m, k, func(v dataplane.Event, _ bool) error { return events.Add(v) }); err != nil {
				return "", err
			}
			events.hasElapsed = left.elapsed
			if changed.Parts[k], err = writePart(ctx, e.blobs, events, k); err != nil {
				return "", err
			}
		}
		changed.Events += changed.Parts[k].Events
	}
	return writeJSON(ctx, e.blobs, &changed)
}

// rewriteAll rewrites all parts of a dataset without the erased students. edit may change an event, and reports whether it stays.
func (e *Eraser) rewriteAll(ctx context.Context, m *Manifest, join bool, edit func(*dataplane.Event) bool) (id string, err error) {
	events := NewEvents()
	events.Groups = m.Groups
	events.storesUpdated = true
	keep := func(v dataplane.Event, _ bool) error {
		if !edit(&v) {
			return nil
		}
		return events.Add(v)
	}
	for k := range m.Parts {
		if err := e.eachRemaining(ctx, m, k, keep); err != nil {
			return "", err
		}
	}
	if join {
		events = events.JoinNumbers()
	}
	_, id, err = WriteDataset(ctx, e.blobs, events, m.Mask)
	return id, err
}

// Folds stores a copy of a fold table without the erased students, and returns its hash.
func (e *Eraser) Folds(ctx context.Context, hash string) (successor string, err error) {
	if e.Clean[hash] {
		return hash, nil
	}
	f, err := ReadFolds(ctx, e.blobs, hash)
	if err != nil {
		return "", err
	}
	found := []string{}
	for student := range f.Table {
		if id := e.forgotten.FindMasked(f.Mask, student); id != "" {
			found = append(found, id)
			delete(f.Table, student)
		}
	}
	e.holds[hash] = found
	e.Clean[hash] = len(found) == 0
	if len(found) == 0 {
		return hash, nil
	}
	return WriteFolds(ctx, e.blobs, f)
}

// HasShards reports whether a shard set contains an erased student. If the set has a Cut, HasShards also searches the
// set's dataset, because evaluations read the answers after the cut from there.
func (e *Eraser) HasShards(ctx context.Context, id string) (holds bool, err error) {
	s, err := ReadShardSet(ctx, e.blobs, id)
	if err != nil {
		return false, err
	}
	for k, shard := range s.Shards {
		found, err := e.containsErased(shard.Hash, s.Mask, func(visit func(string)) error { return e.visitShard(ctx, shard, visit) })
		if err != nil {
			return false, fmt.Errorf("shard set %s, shard %d: %w", id, k, err)
		}
		holds = holds || found
		e.lost[id] = e.lost[id] || e.lost[shard.Hash]
	}
	if holds || s.Cut == nil {
		return holds, nil
	}
	successor, err := e.Dataset(ctx, s.Dataset)
	if errors.Is(err, ErrNotFound) { // an erasure has replaced the dataset
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("shard set %s: %w", id, err)
	}
	return successor != s.Dataset, nil
}

func (e *Eraser) visitShard(ctx context.Context, shard ShardInfo, visit func(student string)) error {
	all, err := Read(ctx, e.blobs, shard.Hash)
	if err != nil {
		return err
	}
	messages, err := shard.Cut(all)
	if err != nil {
		return err
	}
	for _, m := range messages {
		histories, err := arrowipc.DecodeHistories(m)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		for _, h := range histories {
			visit(h.Student)
		}
	}
	return nil
}

// HasFeatures reports whether a feature set contains an erased student.
func (e *Eraser) HasFeatures(ctx context.Context, id string) (holds bool, err error) {
	s, err := ReadFeatureSet(ctx, e.blobs, id)
	if err != nil {
		return false, err
	}
	if err := e.searchSources(ctx, s); err != nil {
		return false, fmt.Errorf("feature set %s: %w", id, err)
	}
	for n := range s.Tables {
		t := &s.Tables[n]
		if !t.ByStudent() {
			continue
		}
		for k, p := range t.Parts {
			found, err := e.containsErased(p.Hash, s.Mask, func(visit func(string)) error {
				return t.visit(ctx, e.blobs, k, func(piece *dataplane.Table) error {
					for _, student := range piece.Columns[0].Texts {
						visit(student)
					}
					return nil
				})
			})
			if err != nil {
				return false, fmt.Errorf("feature set %s: %w", id, err)
			}
			holds = holds || found
			e.lost[id] = e.lost[id] || e.lost[p.Hash]
		}
	}
	return holds, nil
}

// Segment rewrites a segment of the attempt log, and returns the new segment. In the attempts of erased students, it
// clears every field except the sequence number.
func (e *Eraser) Segment(ctx context.Context, s dataplane.Segment) (successor dataplane.Segment, err error) {
	if e.Clean[s.Hash] {
		return s, nil
	}
	var all []dataplane.Attempt
	seen := map[string]bool{}
	holds := false
	err = ReadAttempts(ctx, e.blobs, s, func(a dataplane.Attempt) error {
		erased, ok := seen[a.Student]
		if !ok {
			erased = a.Student != "" && e.forgotten.Has(a.Student)
			seen[a.Student] = erased
		}
		if e.VisitAttempt != nil {
			e.VisitAttempt(&a, erased)
		}
		if erased {
			a = dataplane.Attempt{Seq: a.Seq}
			holds = true
		}
		all = append(all, a)
		return nil
	})
	if holds {
		e.holds[s.Hash] = []string{""}
	}
	successor = s
	if err == nil && holds {
		successor, err = WriteAttempts(ctx, e.blobs, all)
	}
	if err == nil {
		e.Clean[successor.Hash] = true
	}
	return successor, err
}
