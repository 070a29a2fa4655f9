package frame

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
)

type keys = map[string]any

// request returns a request whose columns are named after their fields. The column x is mapped only by extra.
func request(rows string, extra keys) wire.TableRequest {
	columns := keys{"student": "student", "item": "item", "skill": "skill", "correct": "correct", "time": "time"}
	maps.Copy(columns, extra)
	return wire.TableRequest{CSV: "student,item,skill,correct,time,x\n" + strings.ReplaceAll(rows, "|", "\n") + "\n", Columns: columns}
}

func convert(t *testing.T, q wire.TableRequest) (Converted, []sequence) {
	t.Helper()
	c, err := Convert(t.Context(), q)
	if err != nil {
		t.Fatalf("Convert failed: %v", err)
	}
	var body struct{ Instances []sequence }
	if err := json.Unmarshal(c.Body, &body); err != nil {
		t.Fatalf("the body is not JSON: %v", err)
	}
	return c, body.Instances
}

// describe writes sequences as "ada: a=true b=false; bob (untimed): a=true".
func describe(students []string, sequences []sequence) string {
	var all []string
	for k, s := range sequences {
		text := students[k] + ":"
		if s.Times == nil {
			text = students[k] + " (untimed):"
		}
		for n, skill := range s.Skills {
			text += fmt.Sprintf(" %s=%t", skill, s.Correct[n])
		}
		all = append(all, text)
	}
	return strings.Join(all, "; ")
}

func TestConvert_ReadsRowsLikeAnImport(t *testing.T) {
	const twoSkills = "s,q,b,0,1,|s,q,a,0,1,|s,r,c,1,2,"
	const sixTies = "s,u,g,1,1,7|s,z,e,1,1,7|s,v,d,1,1,7|s,y,c,1,1,7|s,w,b,1,1,7|s,x,a,1,1,7|s,u,f,1,1,7"
	const inRowOrder = "s: f=true g=true e=true d=true c=true b=true a=true"
	for _, c := range []struct {
		name, rows, multiSkill string
		columns                keys
		want, warning          string
	}{
		{name: "combine", rows: twoSkills, want: "s: a+b=false c=true"},
		{name: "repeat", rows: twoSkills, multiSkill: "repeat", want: "s: a=false b=false c=true"},
		{name: "first", rows: twoSkills, multiSkill: "first", want: "s: a=false c=true"},
		{name: "unsorted rows", rows: "t,q,a,1,2,|s,q,a,1,1,|t,q,b,0,1,", want: "t: b=false a=true; s: a=true"},
		{name: "ties", rows: "s,z,c,1,1,|s,x,a,1,1,|s,y,b,1,1,", want: "s: c=true a=true b=true"},
		{name: "order", rows: "s,q,a,1,1,2|s,r,b,1,1,1", columns: keys{"order": "x"}, want: "s: b=true a=true"},
		{name: "equal order", rows: sixTies, columns: keys{"order": "x"}, multiSkill: "repeat", want: inRowOrder},
		{name: "equal answer IDs", rows: sixTies, columns: keys{"id": "x"}, multiSkill: "repeat", want: inRowOrder},
		{name: "last record", rows: "s,q,a,0,1,|s,q,a,1,1,", want: "s: a=true"},
		{name: "first record", rows: "s,q,a,0,1," + strings.Repeat("|s,q,a,1,1,", 20), columns: keys{"updated": "$first"}, want: "s: a=false"},
		{name: "revisions", rows: "s,q,a,0,1,10|s,q,b,1,1,9", columns: keys{"id": "item", "updated": "x"}, want: "s: a=false"},
		{
			name: "withdrawn answer", rows: "s,q,a,0,1,1|s,q,a,void,1,2|t,r,a,1,1,1", want: "t: a=true",
			columns: keys{"id": "item", "updated": "x", "correct": keys{"column": "correct", "drop": []string{"void"}}},
		},
		{name: "forms of a student ID", rows: "17,q,a,1,1,|17.0,q,b,1,2,", want: "17: a=true b=true"},
		{name: "whole numbers", rows: "s,q,1.0,1,1,|s,q,2.0,1,1,", want: "s: 1+2=true"},
		{name: "missing values", rows: ",q,a,1,1,|t,q,NA,1,1,|t,q,a,,1,|t,q,a,0.5,1,|s,q,a,1,1,", want: "s: a=true"},
		{name: "no answers", rows: "s,q,,1,1,"},
		{
			name: "words", rows: "s,q,a,P,1,|s,q,a,late,2,", want: "s: a=true a=false",
			columns: keys{"correct": keys{"column": "correct", "right": "P", "wrong": []string{"F", "late"}}},
		},
		{
			name: "a list without items", rows: "s,q,b;a,1,1,|s,q,c,0,1,", columns: keys{"item": "", "skill_separator": ";"},
			want: "s: a+b=true c=false",
		},
		{name: "no times", rows: "s,q,b,1,2,|s,q,a,0,1,", columns: keys{"time": ""}, want: "s (untimed): b=true a=false"},
		{
			name: "invalid time", rows: "s,q,b,1,2,|s,r,c,0,1,|s,q,a,1,2,|s,q,d,1,?,|s,q,d,0,?,|t,q,a,1,2,|t,q,b,1,1,",
			want: "s (untimed): a+b=true c=false d=true d=false; t: b=true a=true", warning: "the column time is ignored",
		},
		{name: "invalid response time", rows: "s,q,a,1,1,?", columns: keys{"elapsed": "x"}, want: "s: a=true", warning: "column x is ignored"},
		{name: "invalid order", rows: "s,q,a,1,1,?", columns: keys{"order": "x"}, want: "s: a=true", warning: "column x is ignored"},
		{name: "invalid revision", rows: "s,q,a,1,1,?", columns: keys{"updated": "x"}, want: "s: a=true", warning: "column x is ignored"},
	} {
		t.Run(c.name, func(t *testing.T) {
			q := request(c.rows, c.columns)
			q.MultiSkill = c.multiSkill
			converted, sequences := convert(t, q)
			if got := describe(converted.Students, sequences); got != c.want {
				t.Errorf("sequences = %q, want %q", got, c.want)
			}
			warnings := cmp.Or(strings.Join(converted.Warnings, "\n"), "none")
			if want := cmp.Or(c.warning, "none"); !strings.Contains(warnings, want) {
				t.Errorf("warnings = %q, want %q", warnings, want)
			}
		})
	}
}

func TestConvert_AppliesTheUnitsAndTheZone(t *testing.T) {
	columns := keys{"time_format": "dmy", "time_zone": "Europe/Berlin", "elapsed": "x", "elapsed_unit": "s", "together": "student"}
	_, got := convert(t, request("s,q,a,1,02/01/26 10:00,1.5", columns))
	want := []sequence{{
		Skills: []string{"a"}, Correct: []bool{true}, Items: []string{"q"},
		Times: []string{"2026-01-02T09:00:00Z"}, Elapsed: []int64{1500}, Together: []string{"s"},
	}}
	if diff := gocmp.Diff(want, got); diff != "" {
		t.Errorf("sequences differ (-want +got):\n%s", diff)
	}
}

func TestConvert_KeepsTheOrderAndTiesOfNumbersThatAreNotTimes(t *testing.T) {
	_, got := convert(t, request("s,q,a,1,5,|s,r,a,1,5,|s,q,a,1,9,|s,q,a,1,400000000000,", nil))
	want := []string{"1970-01-01T00:00:00Z", "1970-01-01T00:00:00Z", "1970-01-01T00:00:02Z", "3000-01-01T00:00:03Z"}
	if diff := gocmp.Diff(want, got[0].Times); diff != "" {
		t.Errorf("times differ (-want +got):\n%s", diff)
	}
}

func TestConvert_RejectsInvalidRequests(t *testing.T) {
	var students strings.Builder
	for k := range scoring.MaxSequences + 1 {
		fmt.Fprintf(&students, "%d,q,a,1,1,|", k)
	}
	var packed bytes.Buffer
	archive := request("s,q,a,1,1,", nil)
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte(archive.CSV)) // a buffer does not fail
	_ = w.Close()
	archive.CSV = packed.String()
	longRow := "s," + strings.Repeat("q", 50_000) + "," + strings.Repeat("a;", 2_000) + ",1,1,"

	for _, c := range []struct {
		name    string
		request wire.TableRequest
		want    string
	}{
		{"unknown word", request("s,q,a,maybe,1,", nil), "maybe"},
		{"missing column", request("s,q,a,1,1,", keys{"skill": "topic"}), "topic"},
		{"unknown key", request("s,q,a,1,1,", keys{"skil": "x"}), "skil"},
		{"unknown unit", request("s,q,a,1,1,", keys{"time_unit": "weeks"}), "time_unit"},
		{"many students", request(students.String(), nil), "split it"},
		{"repeated names", request(longRow, keys{"skill_separator": ";"}), "split it"},
		{"archive", archive, "csv"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := Convert(t.Context(), c.request); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error = %v, want an error with %q", err, c.want)
			}
		})
	}
}

func BenchmarkConvert(b *testing.B) {
	for _, size := range []int{100, 50_000} {
		var rows strings.Builder
		for k := range size {
			fmt.Fprintf(&rows, "%d,%d,%d,%d,%d,|", k%500, k%1999, k%97, k%2, 1_750_000_000+k)
		}
		q := request(rows.String(), nil)
		b.Run(fmt.Sprint(size, "rows"), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := Convert(b.Context(), q); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
