package monitor

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

func TestItemSums_IgnoreLostSegment(t *testing.T) {
	t.Parallel()
	c, without, all := newCluster(t), newCluster(t), drawAnswers(60, 1)
	correction := all[25]
	correction.Correct = !correction.Correct
	for _, segment := range [][]wire.Attempt{all[:20], append(all[40:], correction)} {
		without.answer(segment...)
		without.seal()
	}
	correction.Corrects = 26
	for _, segment := range [][]wire.Attempt{all[:20], all[20:40], append(all[40:], correction)} {
		c.answer(segment...)
		c.seal()
	}
	c.learnNow()
	without.learnNow()

	lost := c.State.Read().AttemptSegments(0)[1]
	placeholder, err := attempts.WritePlaceholder(t.Context(), c.Blobs, lost)
	c.check(err)
	c.apply(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: lost.Hash, Reason: "test", Placeholder: &placeholder})
	c.check(c.log.RebuildIndex(t.Context()))
	c.learnNow()
	if d := cmp.Diff(without.learned().Questions, c.learned().Questions); d != "" {
		t.Errorf("sums (-without the segment +after its write-off):\n%s", d)
	}
}

func TestItemSums_AreRecomputedIfBlobIsLost(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.answer(drawAnswers(60, 1)...)
	c.seal()
	c.learnNow()
	want, _ := c.State.Read().ItemSums("m", 1)
	for _, hash := range []string{want.Blob, want.Counts} {
		c.apply(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: hash, Reason: "test"})
		if q, _ := c.State.Read().ItemSums("m", 1); q.Blob == hash || q.Counts == hash {
			t.Errorf("the sums still need the lost blob: %+v", q)
		}
		c.learnNow()
		if got, _ := c.State.Read().ItemSums("m", 1); got.Blob != want.Blob || got.Counts != want.Counts {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
