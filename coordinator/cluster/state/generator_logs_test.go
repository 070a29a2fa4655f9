package state_test

import (
	"fmt"

	"cohort/coordinator/wire"
)

func (g *generator) drawStudent() string { return fmt.Sprint("student", g.random.IntN(12)) }

// recordAttempts appends to the attempt log, and may seal a part of its tail.
func (g *generator) recordAttempts() {
	c := wire.AppendAttempts{Requests: []int{2}}
	for range 4 {
		c.Attempts = append(c.Attempts, tried(g.drawStudent(), fmt.Sprint(g.random.IntN(5))))
	}
	g.propose(wire.CmdAppendAttempts, c)
	if g.oneIn(2) {
		positions := g.view().AttemptLog()
		segment := wire.AttemptSegment{First: positions.Sealed + 1, Last: positions.Last - g.random.Uint64N(2), Hash: g.drawHash("segment")}
		g.propose(wire.CmdSealAttempts, wire.SealAttempts{Segment: segment})
	}
}

// updateItemSums starts the item sums of a version, and advances existing sums.
func (g *generator) updateItemSums() {
	v := g.drawVersion()
	g.propose(wire.CmdPutQuestions, wire.PutQuestions{Model: v.Model, Version: v.Version})
	sums := drawRecord(g, g.view().AllItemSums())
	g.propose(wire.CmdPutQuestions, wire.PutQuestions{
		Model: sums.Model, Version: sums.Version, CheckIndex: sums.ModifyIndex,
		Position: g.view().AttemptLog().Sealed, Blob: g.drawHash("sums"),
	})
}

// resolveItem resolves a finding of the item report, and may undo a resolution.
func (g *generator) resolveItem() {
	v := g.drawVersion()
	r := wire.ItemResolution{Model: v.Model, Course: v.Course, Item: draw(g, "q1", "q2"), Verdict: wire.VerdictSound}
	if g.oneIn(2) {
		r.Verdict = wire.VerdictWrongKey
		r.Until = "2019-06-01T00:00:00Z"
	}
	g.request(wire.CmdResolveItem, wire.ResolveItem{Resolution: r})
	if g.oneIn(2) {
		undone := draw(g, g.view().Resolutions(nil, g.view().VersionReader(v.Model, v.Version))...)
		g.request(wire.CmdUndoResolution, wire.UndoResolution{ID: undone.ID})
	}
}

// writeJournal appends to a journal. It may then seal the tail, or merge the segments.
func (g *generator) writeJournal() {
	entries := []wire.JournalEntry{{Data: []byte("entry"), Blobs: []string{g.drawHash("artifact")}}}
	g.propose(draw(g, wire.CmdAppendJournal, wire.CmdEditJournal), wire.AppendJournal{Journal: "runs", Entries: entries})
	if g.oneIn(2) {
		j := g.view().Journal("runs")
		segment := draw(g, wire.JournalSegment{First: j.Sealed + 1, Last: j.Last}, wire.JournalSegment{First: 1, Last: j.Sealed})
		segment.Records = g.drawHash("records")
		g.propose(wire.CmdSealJournal, wire.SealJournal{Journal: j.Name, Revision: j.Revision, Segment: segment})
	}
}
