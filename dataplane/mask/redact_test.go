package mask_test

import (
	"slices"
	"testing"

	"cohort/dataplane/mask"
)

func TestRedactor_RemovesIDsAtWordBoundaries(t *testing.T) {
	t.Parallel()
	r := mask.NewRedactor(func(id string) bool {
		return slices.Contains([]string{"42", "1", "17", "ada.l@x.org", "Zoë Li", "*"}, id)
	})
	for _, c := range []struct {
		redact     func(string) string
		text, want string
	}{
		{r.Name, "class-42/u42.csv", "class-***/u***.csv"},
		{r.Name, "42", "***"},
		{r.Name, "pupil-420.csv", "pupil-420.csv"},
		{r.Name, "day=2026-01-17/log_ada.l@x.org.csv.gz", "day=2026-01-17/log_***.csv.gz"},
		{r.Name, "user_id=42/part-0.parquet", "user_id=***/part-0.parquet"},
		{r.Place, "user_id=ada.l%40x.org/part-0.parquet, row 2", "user_id=***/part-0.parquet, row 2"},
		{r.Text, "user=Zo%C3%AB%20Li/part-0.csv: is empty", "user=***/part-0.csv: is empty"},
		{r.Name, "answersZoë Li.csv", "answers***.csv"},
		{r.Place, "pupil 42 a.csv, row 42", "pupil *** a.csv, row 42"},
		{r.Place, `log.csv, row 1, question "Zoë Li"`, `log.csv, row 1, question "***"`},
		{r.Place, "topic, offset 42", "topic, offset 42"},
		{r.Text, "42.csv, row 42: 1 of 17 fields, not 42.", "***.csv, row 42: 1 of 17 fields, not 42."},
		{r.Text, "dial 127.0.0.1:42: refused", "dial 127.0.0.1:42: refused"},
		{(*mask.Redactor)(nil).Place, "42.csv, row 2", "42.csv, row 2"},
	} {
		if got := c.redact(c.text); got != c.want || c.redact(got) != got {
			t.Errorf("%q becomes %q and then %q, want %q", c.text, got, c.redact(got), c.want)
		}
	}
}
