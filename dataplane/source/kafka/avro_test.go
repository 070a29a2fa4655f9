package kafka

import (
	"math/big"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/avro"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// Each Avro type gives the same text as the equivalent Parquet type.
func TestAvro_ConvertsTypesLikeParquet(t *testing.T) {
	t.Parallel()
	at := time.Date(2024, 3, 1, 12, 0, 0, 250_000_000, time.UTC)
	for name, c := range map[string]struct {
		kind  string
		value any
		want  string
	}{
		"null":          {`["null","string"]`, nil, ""},
		"union":         {`["null","long"]`, int64(1) << 60, "1152921504606846976"},
		"int":           {`"int"`, int32(-7), "-7"},
		"float":         {`"float"`, float32(0.1), "0.1"},
		"double":        {`"double"`, 1e21, "1000000000000000000000"},
		"boolean":       {`"boolean"`, true, "true"},
		"bytes":         {`"bytes"`, []byte("u1"), "u1"},
		"enum":          {`{"type":"enum","name":"E","symbols":["A","B"]}`, "B", "B"},
		"date":          {`{"type":"int","logicalType":"date"}`, at.Truncate(24 * time.Hour), "2024-03-01"},
		"time_of_day":   {`{"type":"int","logicalType":"time-millis"}`, int32(1500), "1500"},
		"millis":        {`{"type":"long","logicalType":"timestamp-millis"}`, at, "2024-03-01T12:00:00.25Z"},
		"no_zone":       {`{"type":"long","logicalType":"local-timestamp-millis"}`, at, "2024-03-01T12:00:00.25"},
		"no_zone_ns":    {`["null",{"type":"long","logicalType":"local-timestamp-nanos"}]`, at, "2024-03-01T12:00:00.25"},
		"debezium_time": {`["null",{"type":"long","connect.version":1,"connect.name":"io.debezium.time.MicroTimestamp"}]`, at.UnixMicro(), "2024-03-01T12:00:00.25"},
		"debezium_date": {`{"type":"int","connect.name":"io.debezium.time.Date"}`, int32(19_783), "2024-03-01"},
		"nullable_time": {`["null",{"type":"long","logicalType":"timestamp-micros"}]`, at, "2024-03-01T12:00:00.25Z"},
		"decimal":       {`{"type":"bytes","logicalType":"decimal","precision":9,"scale":3}`, big.NewRat(-5, 4), "-1.25"},
		"whole_decimal": {`{"type":"bytes","logicalType":"decimal","precision":9,"scale":3}`, big.NewRat(12, 1), "12"},
		"uuid": {
			`{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}`, "01020304-0506-0708-090a-0b0c0d0e0f10", "01020304-0506-0708-090a-0b0c0d0e0f10",
		},
	} {
		t.Run(name, func(t *testing.T) {
			text := `{"type":"record","name":"R","fields":[{"name":"outer","type":{"type":"record","name":"O","fields":[{"name":"x","type":` + c.kind + `}]}}]}`
			raw, err := avro.MustParse(text).Encode(map[string]any{"outer": map[string]any{"x": c.value}})
			if err != nil {
				t.Fatal(err)
			}
			written, err := avro.Parse(text, append(localTimes(), avroOptions()...)...)
			if err != nil {
				t.Fatal(err)
			}
			var got schema.Values
			fault := avroValues([schema.NumFields]string{schema.FieldItem: "outer.x"}, written, raw, &got)
			if d := cmp.Diff(schema.Values{schema.FieldItem: c.want}, got); d != "" || fault != nil {
				t.Errorf("%v: %s", fault, d)
			}
		})
	}
}

func TestAvro_SelectsColumnsLikeJSON(t *testing.T) {
	t.Parallel()
	text := `{"type":"record","name":"R","fields":[
{"name":"user","type":{"type":"map","values":{"type":"map","values":"int"}}},{"name":"skills","type":{"type":"array","items":["null","int","string"]}}]}`
	written := avro.MustParse(text, avroOptions()...)
	raw, err := written.Encode(map[string]any{
		"user": map[string]any{"a.b": map[string]any{"c": 1}, "a": map[string]any{"b.c": 2, "d": 3}}, "skills": []any{int32(12), nil, "45"},
	})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		names [schema.NumFields]string
		want  schema.Values
		fault *schema.Fault
	}{
		"dots":      {[schema.NumFields]string{schema.FieldStudent: "user.a.d", schema.FieldItem: "user.x"}, schema.Values{schema.FieldStudent: "3"}, nil},
		"skills":    {[schema.NumFields]string{schema.FieldSkill: "skills"}, schema.Values{schema.FieldSkill: "12" + value.ListSeparator + "45"}, nil},
		"list":      {[schema.NumFields]string{schema.FieldStudent: "skills"}, schema.Values{}, &schema.Fault{Column: "skills", Text: "holds an object or a list, not one value"}},
		"no_skill":  {[schema.NumFields]string{schema.FieldSkill: "user"}, schema.Values{}, &schema.Fault{Column: "user", Text: "holds an object, or a list of other values than texts and numbers"}},
		"misspelt":  {[schema.NumFields]string{schema.FieldSkill: "skils"}, schema.Values{}, &schema.Fault{Column: "skils", Text: `no field "skils"; did you mean "skills"?`, Missing: true}},
		"no_nested": {[schema.NumFields]string{schema.FieldTime: "user.a.x"}, schema.Values{}, &schema.Fault{Column: "user.a.x", Text: `no field "user.a.x"; did you mean "user.a.d"?`, Missing: true}},
	} {
		var got schema.Values
		fault := avroValues(c.names, written, raw, &got)
		if d := cmp.Diff(c.want, got) + cmp.Diff(c.fault, fault); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}
