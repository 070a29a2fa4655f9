package privacy_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

func TestRedactResult_DoesNotLocateRowsOfErasedStudents(t *testing.T) {
	t.Parallel()
	redactor := mask.NewRedactor(func(id string) bool { return id == "ada" })
	for _, test := range []struct {
		reason, at string
		want       int // locations that remain
	}{
		{reason: wire.ForgottenReason, at: "attempts/0, offset 16"},
		{reason: wire.ForgottenReason, at: "log.csv, row 7"},
		{reason: wire.ForgottenReason, at: "ada.csv, row 7", want: 2},
		{reason: "tombstone", at: "attempts/0, offset 16", want: 2},
	} {
		entry := fmt.Sprintf(`{"reason":%q,"at":%q}`, test.reason, test.at)
		result := fmt.Appendf(nil, `{"dataset":{"left_out":[%s],"dropped":[%[1]s]}}`, entry)
		redacted := string(privacy.RedactResult(redactor, result))
		if got := strings.Count(redacted, `"at"`); got != test.want {
			t.Errorf("%s has %d locations, want %d", redacted, got, test.want)
		}
	}
}
