package systemtest

import (
	"errors"
	"fmt"
	"slices"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// errNothingToChoose is the outcome of an operation whose student, version or deployment does not exist.
var errNothingToChoose = errors.New("nothing to choose from")

func (s *school) enrol(c *courseLedger, _ int) error {
	for range max(8, firstClassSize-len(c.answers)) {
		student := c.newStudent()
		if s.isErased(student) {
			continue
		}
		if err := s.sendAnswers(c, student, firstAnswers); err != nil {
			return err
		}
	}
	return nil
}

func (s *school) answer(c *courseLedger, choice int) error {
	if len(c.answers) == 0 {
		return errNothingToChoose
	}
	return s.sendAnswers(c, choose(choice, c.regulars()...), 1+choice%4)
}

func (s *school) sendAnswers(c *courseLedger, student string, count int) error {
	return s.recordAnswers(c, student, c.nextAnswers(student, count))
}

func (s *school) recordAnswers(c *courseLedger, student string, answers []wire.Attempt) error {
	if _, err := s.api.SendAttempts(s.t.Context(), c.name, student, answers); err != nil {
		return err
	}
	c.answers[student] = append(c.answers[student], answers...)
	return nil
}

// resend sends a student's whole history again, which must change nothing.
func (s *school) resend(c *courseLedger, choice int) error {
	if len(c.answers) == 0 {
		return errNothingToChoose
	}
	student := choose(choice, c.regulars()...)
	_, err := s.api.SendAttempts(s.t.Context(), c.name, student, c.answers[student])
	return err
}

// correct regrades a student's first or last answer.
func (s *school) correct(c *courseLedger, choice int) error {
	if len(c.answers) == 0 {
		return errNothingToChoose
	}
	student := choose(choice, c.regulars()...)
	answers := c.answers[student]
	at := choose(choice, 0, len(answers)-1)
	regraded := answers[at]
	regraded.Correct = !regraded.Correct
	if _, err := s.api.CorrectAttempt(s.t.Context(), c.name, student, regraded); err != nil {
		return err
	}
	answers[at] = regraded
	return nil
}

func (s *school) resolveWrongKey(c *courseLedger, choice int) error {
	request := wire.ResolveItemRequest{Model: c.name, Item: fmt.Sprint("question", choice%2), Verdict: wire.VerdictWrongKey}
	resolution, err := s.api.ResolveItem(s.t.Context(), request)
	if err != nil {
		return err
	}
	c.wrongKeys = append(c.wrongKeys, resolution)
	return nil
}

// undoResolution undoes a resolution. If there is none, it first makes one.
func (s *school) undoResolution(c *courseLedger, choice int) error {
	if len(c.wrongKeys) == 0 {
		if err := s.resolveWrongKey(c, choice); err != nil {
			return err
		}
		s.checkHistories(c)
	}
	chosen := choose(choice, c.wrongKeys...)
	if err := s.api.UndoResolution(s.t.Context(), chosen.ID); err != nil {
		return err
	}
	c.wrongKeys = slices.DeleteFunc(c.wrongKeys, func(r wire.ItemResolution) bool { return r.ID == chosen.ID })
	c.undone[chosen.Item] = true
	return nil
}

// checkHistories compares the histories that a deployed model serves with the ledger. The coordinators take turns.
func (s *school) checkHistories(c *courseLedger) {
	s.noteValidatedEditions(c)
	if d, ok := s.view().Deployment(nil, c.name); !ok || len(d.Routes) == 0 {
		return
	}
	for k, student := range append(c.regulars(), "visitor") {
		api := s.direct[choose(s.step+k, s.ids...)]
		var view wire.StudentView
		s.eventually("a deployed model serves", func() (err error) {
			view, err = s.readStudent(api, c.name, student)
			if err == nil && view.Model == nil {
				return fmt.Errorf("%s: %s", c.name, view.Why)
			}
			return err
		})
		if diff := c.diffHistory(student, view.History); diff != "" {
			s.violate("a history has the validated answers and the recorded attempts", "%s in %s (-want +got):\n%s", student, c.name, diff)
		}
	}
}

func (s *school) readStudent(api *client.Client, course, student string) (view wire.StudentView, err error) {
	err = s.get(api, "/v1/students/"+student+"?limit=500&model="+course, &view)
	return view, err
}

func (c *courseLedger) diffHistory(student string, history []wire.StudentAnswer) string {
	const format = "%d %s %t"
	var got, want []string
	for _, a := range slices.Backward(history) {
		got = append(got, fmt.Sprintf(format, a.Time, a.Item, a.Correct))
	}
	due := len(c.added.answersOf(student, c.added.validated))
	for k, a := range c.added.answersOf(student, c.added.offered) {
		line := fmt.Sprintf(format, a.Time, a.Item, a.Correct)
		isDue := k < due && c.added.validated >= c.added.exactFrom
		if isDue || slices.Contains(got, line) {
			want = append(want, line)
		}
	}
	for _, a := range c.countedAnswers(student) {
		line := fmt.Sprintf(format, a.Time, a.Item, a.Correct)
		// A dataset that was validated during a resolution lacks the question's exported answers, even after an undo.
		isOptional := c.undone[a.Item] && slices.ContainsFunc(c.exported[student], func(e wire.Attempt) bool { return e.ID == a.ID })
		if !isOptional || slices.Contains(got, line) {
			want = append(want, line)
		}
	}
	return gocmp.Diff(want, got)
}
