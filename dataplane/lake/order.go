package lake

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
	"cohort/kernels"
)

// arrivedEvent is an event together with the order in which it was added.
type arrivedEvent struct {
	dataplane.Event
	file    int // file number, starting at 1; 0 if the source's rows are not in order
	arrival int // among one student's events, a later-added event has a larger value

	item, skill uint32 // the item's and the skill's numbers in Events
}

// isStored reports whether the event comes from the dataset that an increment continues.
func (e *arrivedEvent) isStored() bool { return e.arrival < 0 }

// sortEvents sorts a student's events, which must already be sorted by time, into canonical order. Events with the same
// time are sorted by Order, ID and Rank, and remaining ties are broken pseudo-randomly. The order in which events were
// added matters only through Rank (see rankAnswers). The result must not reveal which answers are correct, because a
// model would learn to exploit that. For bySubmission, see Events.UnorderedSubmissions.
func sortEvents(rows []arrivedEvent, bySubmission bool) {
	eachRun(rows, func(a, b *arrivedEvent) bool { return a.Time == b.Time }, func(moment []arrivedEvent) {
		if len(moment) > 1 {
			sortSimultaneous(moment, bySubmission)
		}
	})
}

// eachRun splits rows into runs of consecutive rows that are equal according to alike, and calls visit for each run.
func eachRun(rows []arrivedEvent, alike func(a, b *arrivedEvent) bool, visit func([]arrivedEvent)) {
	for from := 0; from < len(rows); {
		to := from + 1
		for to < len(rows) && alike(&rows[from], &rows[to]) {
			to++
		}
		visit(rows[from:to])
		from = to
	}
}

// sortSimultaneous sorts a student's events that have the same time. shuffleTied permutes positions, so the sort before
// it must compare every stored field in which two answers can differ. Otherwise each rewrite would reorder them.
func sortSimultaneous(rows []arrivedEvent, bySubmission bool) {
	slices.SortFunc(rows, func(a, b arrivedEvent) int {
		return cmp.Or(cmp.Compare(a.Order, b.Order), dataplane.Shortlex(a.ID, b.ID), cmp.Compare(a.arrival, b.arrival))
	})
	rankAnswers(rows)
	slices.SortFunc(rows, func(a, b arrivedEvent) int {
		order := cmp.Or(
			cmp.Compare(a.Order, b.Order), dataplane.Shortlex(a.ID, b.ID), cmp.Compare(a.Rank, b.Rank),
			strings.Compare(a.Item, b.Item), strings.Compare(a.Skill, b.Skill),
			compareBool(a.Correct, b.Correct), cmp.Compare(a.Elapsed, b.Elapsed),
			cmp.Compare(a.Options, b.Options), compareBool(a.FirstTry, b.FirstTry),
		)
		if order == 0 && bySubmission {
			return compareSubmissions(&a, &b)
		}
		return order
	})
	eachRun(rows, isTied, func(tied []arrivedEvent) {
		if !isOneAnswer(tied) {
			shuffleTied(tied)
		}
	})
}

// compareSubmissions orders two otherwise equal events by submission, if they are separate answers. Duplicate records
// of one answer are not ordered: that would change which record an import keeps, and so the events of existing datasets.
func compareSubmissions(a, b *arrivedEvent) int {
	if _, identified := a.AnswerKey(); identified {
		return 0
	}
	return strings.Compare(a.Together, b.Together)
}

// isTied reports whether two events of a student are equal in time, order, id and rank.
func isTied(a, b *arrivedEvent) bool {
	return a.Time == b.Time && a.Order == b.Order && a.ID == b.ID && a.Rank == b.Rank
}

// compareBool sorts false before true.
func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// rankAnswers sets Rank for a student's simultaneous events: it numbers their answers from 0, in the order of the
// file's rows. All events of an answer get the same rank, including duplicates. It skips events that have an ID or an
// Order, which need no rank, and events that did not come from an ordered file, such as those read back from a dataset.
// The items 12 and 12.0 get the same rank, so that ranks do not depend on whether JoinNumbers later merges them.
func rankAnswers(rows []arrivedEvent) {
	file := 0
	next := int64(0)
	ranks := map[string]int64{} // by item
	for k := range rows {
		r := &rows[k]
		if r.file == 0 || r.ID != "" || r.Order != 0 {
			continue
		}
		if r.file != file {
			file = r.file
			next = 0
			clear(ranks)
		}
		item := value.WithoutDecimals(r.Item)
		rank, known := ranks[item]
		if !known || r.Item == "" {
			rank = next
			ranks[item] = rank
			next++
		}
		r.Rank = rank
	}
}

// isOneAnswer reports whether tied events (see isTied) are a single answer with several distinct skills. The events
// must be sorted by item and skill.
func isOneAnswer(tied []arrivedEvent) bool {
	first, ok := tied[0].AnswerKey()
	for k := 1; k < len(tied); k++ {
		key, _ := tied[k].AnswerKey()
		if !ok || key != first || tied[k].Skill == tied[k-1].Skill {
			return false
		}
	}
	return true
}

// shuffleTied puts a student's tied events (see isTied) into pseudo-random order. It shuffles the answers, and also the
// repeated records of an answer and skill, of which only the first is used. The random numbers are derived from the
// student and the time, so they are the same in every dataset.
func shuffleTied(tied []arrivedEvent) {
	type keyedEvent struct {
		arrivedEvent
		answer, record uint64
	}
	draw := randomBitsOf(tied[0].Student, tied[0].Time)
	all := make([]keyedEvent, len(tied))
	answer := uint64(0)
	number := uint32(0)
	for k := range tied {
		key, ok := tied[k].AnswerKey()
		if k == 0 || !ok || key != keyOf(&tied[k-1]) {
			answer = draw(number, 0)
			number++
		}
		all[k] = keyedEvent{tied[k], answer, draw(uint32(k), 1)}
	}
	slices.SortStableFunc(all, func(a, b keyedEvent) int {
		return cmp.Or(cmp.Compare(a.answer, b.answer), strings.Compare(a.Skill, b.Skill), cmp.Compare(a.record, b.record))
	})
	for k := range all {
		tied[k] = all[k].arrivedEvent
	}
}

// keyOf returns an event's answer key, or the zero key if it has none.
func keyOf(p *arrivedEvent) dataplane.AnswerKey {
	key, _ := p.AnswerKey()
	return key
}

// randomBitsOf returns a deterministic generator of 64 pseudo-random bits, seeded with a student and a time. The
// generator's first argument is a counter, and its second selects an independent stream.
func randomBitsOf(student string, time int64) func(number, use uint32) uint64 {
	sum := sha256.Sum256(binary.LittleEndian.AppendUint64([]byte(student), uint64(time)))
	word := func(k int) uint32 { return binary.LittleEndian.Uint32(sum[4*k:]) }
	return func(number, use uint32) uint64 {
		w := kernels.Philox([2]uint32{word(0), word(1)}, [4]uint32{number, use, word(2), word(3)})
		return uint64(w[0]) | uint64(w[1])<<32
	}
}
