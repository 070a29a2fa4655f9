package systemtest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A userStep is an operation on a course. Its text form is "OPERATION COURSE CHOICE", such as "erase music 3".
type userStep struct {
	operation string
	course    string
	// choice selects among the students, jobs or versions that exist when the step runs. A sequence therefore stays
	// valid when steps are removed.
	choice int
}

func (s userStep) String() string { return fmt.Sprintf("%s %s %d", s.operation, s.course, s.choice) }

// choose returns the item that choice selects, or the zero value if there are no items.
func choose[T any](choice int, items ...T) (item T) {
	if len(items) == 0 {
		return item
	}
	return items[choice%len(items)]
}

// userSteps is a sequence. In its text form, semicolons separate the steps.
type userSteps []userStep

func (steps userSteps) String() string {
	texts := make([]string, len(steps))
	for k, s := range steps {
		texts[k] = s.String()
	}
	return strings.Join(texts, "; ")
}

func parseSequence(text string) (steps userSteps, err error) {
	for part := range strings.SplitSeq(text, ";") {
		words := strings.Fields(part)
		if len(words) != 3 {
			return nil, fmt.Errorf("step %q: want OPERATION COURSE CHOICE", part)
		}
		if _, ok := userOperations[words[0]]; !ok {
			return nil, fmt.Errorf("step %q: unknown operation", part)
		}
		if !slices.Contains(schoolCourses, words[1]) {
			return nil, fmt.Errorf("step %q: unknown course; known: %v", part, schoolCourses)
		}
		choice, err := strconv.ParseUint(words[2], 10, 16)
		if err != nil {
			return nil, fmt.Errorf("step %q: %w", part, err)
		}
		steps = append(steps, userStep{words[0], words[1], int(choice)})
	}
	return steps, nil
}

// maxShrinkRuns limits the time that a failing test spends on shrinking.
const maxShrinkRuns = 60

// shrinkSequence removes ever smaller blocks of steps, and keeps each removal after which the sequence still fails.
func shrinkSequence(steps userSteps, fails func(userSteps) bool) userSteps {
	runs := 0
	for block := len(steps); block > 1; {
		block = (block + 1) / 2
		for at := 0; at < len(steps) && runs < maxShrinkRuns; runs++ {
			shorter := slices.Concat(steps[:at], steps[min(at+block, len(steps)):])
			if fails(shorter) {
				steps = shorter
			} else {
				at += block
			}
		}
	}
	return steps
}

func TestShrinkSequence_KeepsOnlyNecessarySteps(t *testing.T) {
	t.Parallel()
	want := userSteps{{"run", liveCourse, 1000}, {"erase", exportedCourse, 1001}}
	noise := generateSequence(1, 30)
	steps := slices.Concat(noise[:7], want[:1], noise[7:20], want[1:], noise[20:])
	shrunk := shrinkSequence(steps, func(s userSteps) bool { return slices.Contains(s, want[0]) && slices.Contains(s, want[1]) })
	got, err := parseSequence(shrunk.String())
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
