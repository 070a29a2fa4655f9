package postgres

import (
	"errors"
	"testing"

	"cohort/dataplane/table"
	"cohort/dataplane/table/value"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5/pgtype"
)

func TestOptionsOfAURLAreSettings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]pgSetting{
		"":                            nil,
		"-c a=1 -cb=2  --c-d=3":       {{"a", "1"}, {"b", "2"}, {"c_d", "3"}},
		`-c search_path=a\ b,\\c=d `:  {{"search_path", `a b,\c=d`}},
		`--application-name=\ -c\ x=`: {{"application_name", " -c x="}},
	} {
		got, ok := parsePgOptions(text)
		if d := cmp.Diff(want, got, cmp.AllowUnexported(pgSetting{})); d != "" || !ok {
			t.Errorf("%q: %v %s", text, ok, d)
		}
	}
	for _, text := range []string{"-c", "-d 5", "-c a", "x=1", "--=1"} {
		if got, ok := parsePgOptions(text); ok {
			t.Errorf("%q is %v", text, got)
		}
	}
}

func TestOnlyArraysOfSkillsAreLists(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		field       table.Field
		oid         uint32
		value, want string
	}{
		{table.FieldSkill, pgtype.TextArrayOID, `{a,"b \"c\", d",NULL,""}`, "a" + value.ListSeparator + `b "c", d`},
		{table.FieldSkill, pgtype.Int4ArrayOID, "{7,12}", "7" + value.ListSeparator + "12"},
		{table.FieldSkill, pgtype.UUIDArrayOID, "{}", ""},
		{table.FieldSkill, pgtype.TextOID, "{a,b}", "{a,b}"},
		{table.FieldItem, pgtype.TextArrayOID, "{a,b}", "{a,b}"},
	} {
		format, read := pgFieldReader(test.field, test.oid, false)
		if got, err := read([]byte("x"), []byte(test.value)); string(got) != "x"+test.want || err != nil || format != pgText {
			t.Errorf("%s: %q, %v", test.value, got, err)
		}
	}
	_, read := pgFieldReader(table.FieldSkill, pgtype.TextArrayOID, false)
	if _, err := read(nil, []byte("{a")); !errors.Is(err, errPgValue) {
		t.Error(err)
	}
}
