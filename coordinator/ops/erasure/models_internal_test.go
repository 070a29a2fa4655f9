package erasure

import (
	"strings"
	"testing"
)

func TestErasure_SparesUnusedVersionWithEqualWeights(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		model, wantSameAsModel string
		version                int
	}{
		{model: calendarModel, version: 2},
		{model: "greek", version: 1, wantSameAsModel: "greek"},
	} {
		t.Run(test.model, func(t *testing.T) {
			c := newCalendar(t, 3)
			c.promoteRun("shared")
			c.eraseNext()
			c.startCandidate(test.model, "shared")()
			c.promoteRun("other")
			c.advance(21 * oneDay)

			if c.hasWeights(1) {
				t.Error("the affected version has weights, want none")
			}
			if clean, _ := c.State.Read().Version(nil, test.model, test.version); !clean.HasWeights() {
				t.Error("the unaffected version has no weights, want them kept")
			}
			student, _ := c.State.Read().ForgottenStudent("pupil-0")
			certificate := c.openCertificate(student)
			erased := certificate.Models[0].Forgotten[0]
			if erased.SameAs != test.version {
				t.Errorf("same_as = %d, want %d", erased.SameAs, test.version)
			}
			if erased.SameAsModel != test.wantSameAsModel {
				t.Errorf("same_as_model = %q, want %q", erased.SameAsModel, test.wantSameAsModel)
			}
			if want := "has the same weights"; !strings.Contains(certificate.Statement, want) {
				t.Errorf("statement = %q, want it to contain %q", certificate.Statement, want)
			}
			found, err := Find(t.Context(), c.State.Read(), c.Blobs, c.now)
			c.check(err)
			if len(found.Replaced) > 0 {
				t.Errorf("a further pass replaces %v, want nothing", found.Replaced)
			}
		})
	}
}

func TestFind_DoesNotReplaceWeightsOfUnaffectedVersion(t *testing.T) {
	t.Parallel()
	c := newCalendar(t, 3)
	c.promoteRun("shared")
	c.eraseNext()
	c.startCandidate(calendarModel, "shared")()
	c.promoteRun("other")

	found, err := Find(t.Context(), c.State.Read(), c.Blobs, c.now.Add(21*oneDay))
	c.check(err)
	if len(found.Learned) != 1 {
		t.Fatalf("affected versions = %v, want version 1", found.Learned)
	}
	clean, _ := c.State.Read().Version(nil, calendarModel, 2)
	if got, isReplaced := found.Replaced[clean.Weights]; isReplaced {
		t.Errorf("the shared weights are replaced by %q, want them kept", got)
	}
}
