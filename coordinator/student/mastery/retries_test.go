package mastery

import (
	"slices"
	"testing"

	"cohort/dataplane"
)

// trackWithoutRetries returns a track in which every prediction is high.
func trackWithoutRetries(h dataplane.History) Track {
	track := NewTrack(h, []int32{0, 1, 2}, 0, false, func(int) func(int64) float32 {
		return func(int64) float32 { return .99 }
	})
	track.OmitRetries()
	return track
}

func TestTrack_RecognisesRetries(t *testing.T) {
	t.Parallel()
	same := []int32{1, 1, 1, 1}
	again := []uint8{0, 1, 0, 1}
	for name, c := range map[string]struct {
		dataplane.History
		want []int
	}{
		"undated":       {dataplane.History{Skill: same, Item: []int32{1, 1, 2, 1}}, []int{1}},
		"first tries":   {dataplane.History{Skill: same, Item: same, FirstTry: []uint8{0, 1, 0, 1}}, []int{2}},
		"no items":      {dataplane.History{Skill: same, Item: make([]int32, 4)}, nil},
		"an hour later": {dataplane.History{Skill: same, Item: same, Answered: []int64{1, 2, hour, hour + 1}}, []int{1, 3}},
		"steps":         {dataplane.History{Skill: []int32{0, 1, 2, 2}, Item: same}, []int{3}},
		"pages":         {dataplane.History{Skill: same, Item: []int32{1, 2, 1, 2}, Together: again}, []int{2, 3}},
		"two skills":    {dataplane.History{Skill: []int32{0, 1, 1, 0}, Item: same, Again: again}, []int{2, 3}},
		"other skills":  {dataplane.History{Skill: []int32{0, 1, 0, 2}, Item: same, Again: again}, nil},
	} {
		c.Correct = make([]uint8, 4)
		var got []int
		for row, isRetry := range trackWithoutRetries(c.History).retries {
			if isRetry {
				got = append(got, row)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got retries in rows %v, want %v", name, got, c.want)
		}
	}
}

func TestTrack_RetriesNeitherEarnNorTestAVerdict(t *testing.T) {
	t.Parallel()
	track := trackWithoutRetries(dataplane.History{
		Skill:   make([]int32, 10),
		Item:    []int32{1, 1, 2, 1, 1, 2, 2, 1, 1, 2},
		Correct: []uint8{1, 1, 1, 1, 1, 0, 1, 0, 1, 0},
	})
	var got [][3]int
	track.MasteredMoments(NewRule(nil, nil), func(row, answers int) {
		got = append(got, [3]int{row, answers, int(track.nextCorrect[row])})
	})
	if want := [][3]int{{5, 3, 0}}; !slices.Equal(got, want) {
		t.Errorf("got the row, earlier answers and next correct answers %v, want %v", got, want)
	}
}
