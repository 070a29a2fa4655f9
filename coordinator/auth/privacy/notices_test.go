package privacy_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

func TestHideInNotices_RemovesWhatMayIdentifyAStudent(t *testing.T) {
	t.Parallel()
	var upload wire.ExtractSettings
	upload.File = "log.csv"
	notices := []wire.Notice{
		wire.LeftOut{Count: 1200, What: "row", Reason: "no skill", At: "log.csv, row 2"}.Notice(),
		wire.LeftOut{Count: 1, What: "row", Reason: "no time", At: "ada.csv, row 2"}.Notice(),
		wire.LeftOut{Count: 1, What: "file", Reason: "it ends in .ada", At: "log.ada"}.Notice(),
		{Code: wire.NoticeData, Text: `no row has "ada", which data.filter lists for column "name"`},
	}
	want := []wire.Notice{
		{Code: wire.NoticeLeftOut, Text: "left out: 1,200 rows, no skill (log.csv, row 2)"},
		{Code: wire.NoticeLeftOut, Text: "left out: 1 row, no time"},
		{Code: wire.NoticeLeftOut, Text: "left out: 1 file, the format is not supported"},
		{Code: wire.NoticeData, Text: `no row has "` + mask.Redacted + `", which data.filter lists for column "name"`},
	}
	if diff := cmp.Diff(want, privacy.HideInNotices(notices, &upload)); diff != "" {
		t.Errorf("notices (-want +got):\n%s", diff)
	}
}
