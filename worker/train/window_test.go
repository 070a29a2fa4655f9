package train

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/packed"
	"cohort/dataplane/support/seedtest"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// dayStart returns the start of a day of a course, in Unix milliseconds.
func dayStart(day int) int64 { return int64(20_000+day) * 24 * millisPerHour }

// termHistories returns 500 students with one answer a day: on skill 0 on the days 1 to 20, and on skill 1 until day 60.
// The first student answers on skill 0 again on lastDay.
func termHistories(t *testing.T, lastDay int) *packed.Histories {
	t.Helper()
	all := make([]dataplane.History, 500)
	answer := func(h *dataplane.History, skill, day int) {
		h.Skill = append(h.Skill, int32(skill))
		h.Correct = append(h.Correct, uint8(day%2))
		h.Answered = append(h.Answered, dayStart(day))
	}
	for k := range all {
		all[k].Student = fmt.Sprintf("%032x", k)
		for day := 1; day <= 60; day++ {
			answer(&all[k], min(day/21, 1), day)
		}
	}
	answer(&all[0], 0, lastDay)
	histories, err := packed.Pack(all)
	if err != nil {
		t.Fatal(err)
	}
	return histories
}

func TestFindTrainingWindow_KeepsFinishedUnitsAndSpansHolidays(t *testing.T) {
	t.Parallel()
	for lastDay, want := range map[int]int64{
		60:  dayStart(32) + 1,
		100: dayStart(52), // an average period has 8,485 answers, and nine days have half as many
	} {
		got := findTrainingWindow(termHistories(t, lastDay), 2, dayStart(28)-dayStart(0))
		if got[0] != dayStart(19) || got[1] != want {
			t.Errorf("newest answer on day %d: got the starts %d, want %d and %d", lastDay, got, dayStart(19), want)
		}
	}
}

func TestTrainingWindow_IsIgnoredForAPartWithoutRecentAnswers(t *testing.T) {
	t.Parallel()
	window := trainingWindow{dayStart(90), dayStart(90)}
	set, err := window.cut(termHistories(t, 100), sequence.Options{Window: 200, Vocabulary: kernels.Vocabulary{Skills: 2}})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := set.Answers(), int64(500*59+1); got != want {
		t.Errorf("got %d answers, want %d", got, want)
	}
}

func TestSkillTimes_ReachesBackToTheOldestNeededAnswer(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for _, answers := range []int{minSkillAnswers - 1, minSkillAnswers, 10 * minSkillAnswers} {
		for _, start := range []int64{1, 5000, 9500, 10_001} {
			var skill skillTimes
			times := make([]int64, answers)
			for k := range times {
				times[k] = 1 + random.Int64N(10_000)
				skill.add(times[k], start)
			}
			slices.Sort(times)
			want := int64(0)
			if answers >= minSkillAnswers {
				want = min(start, times[answers-minSkillAnswers])
			}
			if got := skill.extend(start); got != want {
				t.Errorf("%d answers and the start %d: got %d, want %d", answers, start, got, want)
			}
		}
	}
}
