package decode_test

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// parquetFromJSON returns a Parquet file with rows that are given as JSON.
func parquetFromJSON(t *testing.T, rows string, metadata *arrow.Metadata, fields ...arrow.Field) decode.File {
	t.Helper()
	rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema(fields, metadata), strings.NewReader(rows))
	if err != nil {
		t.Fatal(err)
	}
	return tabletest.FileOf(logtest.RecordBytes(t, rec))
}

// parquetValues returns the values of a column that is read as the skill.
func parquetValues(t *testing.T, f decode.File, column string) (all []string) {
	t.Helper()
	if err := f.Scan(t.Context(), [schema.NumFields]string{schema.FieldSkill: column}, func(_ int64, v *schema.Values) error {
		all = append(all, strings.Clone(v[schema.FieldSkill]))
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestParquet_ReadsBinaryIDsAsHexadecimal(t *testing.T) {
	t.Parallel()
	f := parquetFromJSON(t, `[{"id": "/wECAwQFBgcICQoLDA0ODw=="}, {"id": "AAk="}, {"id": "YW5u"}]`, nil, arrow.Field{Name: "id", Type: arrow.BinaryTypes.Binary})
	if d := cmp.Diff([]string{"ff010203-0405-0607-0809-0a0b0c0d0e0f", "0x0009", "ann"}, parquetValues(t, f, "id")); d != "" {
		t.Error(d)
	}
	f.Rules = schema.ExportRules
	if got := parquetValues(t, f, "id")[1]; got != "\x00\t" {
		t.Errorf("earlier rules: got %q, want the bytes", got)
	}
}

func TestParquet_DetectsListOfSkills(t *testing.T) {
	t.Parallel()
	list := func(name string) arrow.Field {
		return arrow.Field{Name: name, Type: arrow.ListOf(arrow.BinaryTypes.String)}
	}
	f := parquetFromJSON(t, `[{"KCs": ["a", "b"], "question": ["x"]}]`, nil, list("KCs"), list("question"))
	header, err := decode.Header(t.Context(), f)
	if c := detect.GuessColumns(header); err != nil || c.Skill != "KCs" || c.Item != "" {
		t.Errorf("got skill %q, item %q, %v; want KCs and no item", c.Skill, c.Item, err)
	}
	if d := cmp.Diff([]string{"a\x1fb"}, parquetValues(t, f, "kcs")); d != "" {
		t.Error(d)
	}
	f = parquetFromJSON(t, `[{"tags": ["a"], "topic": "x"}]`, nil, list("tags"), arrow.Field{Name: "topic", Type: arrow.BinaryTypes.String})
	if header, err = decode.Header(t.Context(), f); err != nil || detect.GuessColumns(header).Skill != "topic" {
		t.Errorf("got the header %q, %v; want topic as the skill", header, err)
	}
}

func TestTableWarning_RecognisesIcebergPaimonAndDuckLakeFiles(t *testing.T) {
	t.Parallel()
	const uuid = "0b1c2d3e-aaaa-4bbb-8ccc-0123456789ab"
	for _, c := range []struct{ name, fieldKey, fileKey, want string }{
		{"00000-0-" + uuid + ".parquet", "PARQUET:field_id", "none", "Iceberg"},
		{"day=1/00003-17-" + uuid + "-0-00001.parquet", "PARQUET:field_id", "none", "Iceberg"},
		{"20260316_090000_00001_abcde-" + uuid + ".parquet", "PARQUET:field_id", "none", "Iceberg"},
		{"renamed.parquet", "none", "iceberg.schema", "Iceberg"},
		{"bucket-0/data-" + uuid + "-0.parquet", "none", "none", "Paimon"},
		{"ducklake-" + uuid + ".parquet", "none", "none", "DuckLake"},
		{"00000-0-" + uuid + ".parquet", "none", "none", ""},
		{"part-00000-" + uuid + "-c000.snappy.parquet", "PARQUET:field_id", "none", ""},
	} {
		fields, metadata := logtest.AnswerSchema().Fields(), arrow.MetadataFrom(map[string]string{c.fileKey: "{}"})
		fields[0].Metadata = arrow.MetadataFrom(map[string]string{c.fieldKey: "1"})
		f := parquetFromJSON(t, `[{"id": 1, "user": 1, "item": "q", "skill": "k", "correct": true, "at": "2026-03-16 09:00:00", "ms": 1, "note": ""}]`, &metadata, fields...)
		f.Name = c.name
		r := tabletest.Collect(new([]dataplane.Event))
		if err := table.ScanFile(t.Context(), f, r); err != nil {
			t.Fatal(err)
		}
		if got := r.TableWarning(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got the warning %q, want the format %q", c.name, got, c.want)
		}
	}
}
