package systemtest

import (
	"fmt"
	"regexp"
	"strings"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

var (
	scheduleSection = regexp.MustCompile(`(?m)^schedule:.*\n`)
	releaseSections = regexp.MustCompile(`(?m)^(gates|register|deploy):.*\n`)
)

// hasTrainedModel reports whether a course has enough answers for a job that cannot fall back on the starter.
func (s *school) hasTrainedModel(c *courseLedger) bool {
	version, ok := s.view().VersionNamed(nil, c.name, string(wire.Production))
	return ok && !version.Starter
}

// runUnregistered submits a job under a schedule's name that registers nothing, so no schedule owns its model. It reads the first export.
func (s *school) runUnregistered(c *courseLedger, choice int) error {
	if _, isScheduled := s.view().Schedule(nil, c.pipeline); !isScheduled || !s.hasTrainedModel(c) {
		return errNothingToChoose
	}
	if !s.view().HasOwnAnswers(c.pipeline) {
		return errNothingToChoose // a first load stores its answers
	}
	file := releaseSections.ReplaceAllString(c.jobFile(choice, s.uploadAnswers(c.exported)), "")
	unscheduled := scheduleSection.ReplaceAllString(file, "")
	q := choose(choice,
		wire.SubmitRequest{Spec: unscheduled},
		wire.SubmitRequest{Spec: unscheduled + "fresh: true\n", Overrides: "fresh"},
		wire.SubmitRequest{Spec: file, Overrides: "gates,register,deploy"},
	)
	return s.checkHarmless(c.name, c.pipeline, func() (string, error) { return s.submit(q, false) })
}

// newResearcher returns a researcher's client. Its token is new, because a restore may have dropped an earlier token.
func (s *school) newResearcher() *client.Client {
	secret := fmt.Sprint("researcher-", s.step)
	_, err := s.api.CreateToken(s.t.Context(), wire.Token{Name: "rita", Role: wire.AccessResearcher, Hash: access.HashSecret(secret)})
	s.must(err)
	return s.userClient("rita", secret, s.addrs)
}

// research lets a researcher run a course's file with other deploy settings. It reads the first export.
func (s *school) research(c *courseLedger, choice int) error {
	if !s.hasTrainedModel(c) {
		return errNothingToChoose
	}
	file := strings.Replace(c.jobFile(choice, s.uploadAnswers(c.exported)), "replicas: 1", "replicas: 2", 1)
	return s.runAsResearcher(c.name, c.pipeline, file+"split: {train_window: 1d}\n")
}

// researchOnLake lets a researcher run the lake's file after a new export. Its version passes the gates.
func (s *school) researchOnLake(l *lakeLedger, choice int) error {
	s.advanceLake(l, choice/2)
	return s.runAsResearcher(lakeModel, l.settings.pipeline, l.jobFile(l.settings, true)+choose(choice, "", "fresh: true\n"))
}

// runAsResearcher checks that a researcher cannot run a pipeline's file under its name, and then runs a copy.
func (s *school) runAsResearcher(model, pipeline, file string) error {
	rita := s.newResearcher()
	unscheduled := scheduleSection.ReplaceAllString(file, "")
	refused := []string{file}
	if _, isScheduled := s.view().Schedule(nil, pipeline); isScheduled {
		refused = append(refused, unscheduled)
	}
	for _, text := range refused {
		if _, err := rita.Submit(s.t.Context(), text); code(err) != wire.CodeDenied {
			s.violate("a researcher cannot use a schedule", "error = %v", err)
		}
	}
	return s.checkHarmless(model, pipeline, func() (string, error) {
		reply, err := rita.Submit(s.t.Context(), strings.Replace(unscheduled, "name: ", "name: research-", 1))
		if err != nil {
			s.violate("a valid job file is accepted", "%v", err)
		}
		return reply.ID, err
	})
}
