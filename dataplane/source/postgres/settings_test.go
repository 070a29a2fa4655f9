package postgres

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5/pgtype"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

func TestParseOptions_ConvertsURLOptionsToSettings(t *testing.T) {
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

func TestFieldReader_ReadsArraysAsListsOnlyForSkills(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		field       schema.Field
		oid         uint32
		value, want string
	}{
		{schema.FieldSkill, pgtype.TextArrayOID, `{a,"b \"c\", d",NULL,""}`, "a" + value.ListSeparator + `b "c", d`},
		{schema.FieldSkill, pgtype.Int4ArrayOID, "{7,12}", "7" + value.ListSeparator + "12"},
		{schema.FieldSkill, pgtype.UUIDArrayOID, "{}", ""},
		{schema.FieldSkill, pgtype.TextOID, "{a,b}", "{a,b}"},
		{schema.FieldItem, pgtype.TextArrayOID, "{a,b}", "{a,b}"},
	} {
		format, read := pgFieldReader(test.field, test.oid, schema.NewestRules)
		if got, err := read([]byte("x"), []byte(test.value)); string(got) != "x"+test.want || err != nil || format != pgText {
			t.Errorf("%s: %q, %v", test.value, got, err)
		}
	}
	_, read := pgFieldReader(schema.FieldSkill, pgtype.TextArrayOID, schema.NewestRules)
	if _, err := read(nil, []byte("{a")); !errors.Is(err, errPgValue) {
		t.Error(err)
	}
}
