package sizing

import (
	"strings"
	"testing"
)

// runsOf returns runs on 1, 2, 4, … workers. The run on disturbedSize workers is disturbed.
func runsOf(seconds []int64, disturbedSize int) (runs []Run) {
	for k, s := range seconds {
		run := Run{Size: Size{Workers: 1 << k}, MS: 1000 * s}
		if run.Workers == disturbedSize {
			run.Disturbances = []string{"other work"}
		}
		runs = append(runs, run)
	}
	return runs
}

func TestRecommendSize_ChoosesSmallestSizeThatIsNotClearlySlower(t *testing.T) {
	again := func(seconds int64, disturbances ...string) *Run {
		return &Run{Size: Size{Workers: 1}, MS: 1000 * seconds, Disturbances: disturbances}
	}
	for name, c := range map[string]struct {
		seconds   []int64
		disturbed int
		repeat    *Run
		want      int
		wantText  string
	}{
		"one run":               {seconds: []int64{100}, want: 1},
		"scales":                {seconds: []int64{100, 55, 30}, want: 4},
		"levels off":            {seconds: []int64{100, 50, 42, 40}, want: 2},
		"gains add up":          {seconds: []int64{100, 85, 72, 61}, want: 4},
		"gets slower again":     {seconds: []int64{100, 60, 120}, want: 2},
		"saves 10 seconds":      {seconds: []int64{20, 10}, want: 1, wantText: "10 seconds"},
		"saves 11 seconds":      {seconds: []int64{21, 10}, want: 2},
		"saves 20 percent":      {seconds: []int64{1000, 800}, want: 1},
		"saves 21 percent":      {seconds: []int64{1000, 790}, want: 2},
		"repeat agrees":         {seconds: []int64{100, 60}, repeat: again(105), want: 2},
		"repeat is faster":      {seconds: []int64{100, 70}, repeat: again(85), want: 1},
		"saving within spread":  {seconds: []int64{100, 60}, repeat: again(145), want: 1, wantText: "45 seconds"},
		"repeat is disturbed":   {seconds: []int64{100, 60}, repeat: again(105, "other work"), want: 1, wantText: "Repeat"},
		"slow run is disturbed": {seconds: []int64{100, 55, 30}, disturbed: 2, want: 2, wantText: "only until"},
		"fast run is disturbed": {seconds: []int64{100, 55, 30}, disturbed: 4, want: 4, wantText: "Repeat"},
		"gain may be hidden":    {seconds: []int64{100, 100}, disturbed: 2, want: 1, wantText: "only until"},
	} {
		t.Run(name, func(t *testing.T) {
			got := recommendSize(runsOf(c.seconds, c.disturbed), c.repeat)
			if got.Workers != c.want {
				t.Errorf("recommendation = %q, want %d workers", got.Text, c.want)
			}
			if !strings.Contains(got.Text, c.wantText) {
				t.Errorf("recommendation = %q, want it to contain %q", got.Text, c.wantText)
			}
		})
	}
}

func TestChooseRepeat_ChoosesFastestRejectedSize(t *testing.T) {
	for name, c := range map[string]struct {
		seconds   []int64
		disturbed int
		want      int // 0 for no repeat
	}{
		"no runs":             {},
		"no saving":           {seconds: []int64{100, 90}},
		"first run disturbed": {seconds: []int64{100, 50}, disturbed: 1},
		"scales":              {seconds: []int64{100, 55, 30}, want: 2},
		"slower before gain":  {seconds: []int64{100, 110, 30}, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			size, isNeeded := chooseRepeat(runsOf(c.seconds, c.disturbed))
			if size.Workers != c.want {
				t.Errorf("size = %s, want %d workers", size, c.want)
			}
			if want := c.want > 0; isNeeded != want {
				t.Errorf("isNeeded = %t, want %t", isNeeded, want)
			}
		})
	}
}
