package predictions_test

import (
	"bytes"
	"slices"
	"testing"

	"cohort/dataplane/format/predictions"
)

func TestPiece_ConcatenationHasTheBytesOfTheWholeStream(t *testing.T) {
	t.Parallel()
	// Arrow omits a dictionary that equals the previous batch's, and stores a delta if it extends it.
	longHistory := identified(3*batchRows + 5)
	for k := range 2*batchRows + 100 {
		longHistory[k].Student = "first"
		longHistory[k].Item = "only"
	}
	for name, answers := range map[string][]predictions.Answer{
		"no answers":       nil,
		"one answer":       identified(1),
		"whole batches":    identified(2 * batchRows),
		"a partial batch":  identified(4*batchRows + 1),
		"one long history": longHistory,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := writeWithIDs(t, slices.Values(answers))
			for _, count := range []int{2, 4} {
				var got bytes.Buffer
				for k := range count {
					piece := predictions.Piece{Index: k, Count: count, Answers: len(answers), HasIDs: true}
					if err := piece.Write(&got, slices.Values(answers)); err != nil {
						t.Fatal(err)
					}
				}
				if !bytes.Equal(got.Bytes(), want) {
					t.Errorf("%d pieces: got %d bytes that differ from the %d bytes of the whole stream", count, got.Len(), len(want))
				}
			}
		})
	}
}
