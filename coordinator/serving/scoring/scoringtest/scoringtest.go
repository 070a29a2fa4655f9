// Package scoringtest builds oversized requests to /invocations for tests and benchmarks.
package scoringtest

import (
	"runtime"
	"strconv"
	"strings"
)

// Request is a request that must be rejected with status 400.
type Request struct {
	Name        string
	ContentType string
	// Counted is true if scoring.Inspect rejects the request. Otherwise only a replica does.
	Counted bool

	head, unit, tail string // the body repeats unit, in which # stands for a running number
}

// Body returns a body of nearly size bytes. If size is at least 12 MiB, the body exceeds a request limit.
func (r Request) Body(size int) string {
	size -= len(r.head) + len(r.tail)
	before, after, numbered := strings.Cut(r.unit, "#")
	if !numbered {
		return r.head + strings.Repeat(r.unit, size/len(r.unit)) + r.tail
	}
	reserve := 2*len(r.unit) + 10 // room for the last unit and its number
	var units strings.Builder
	for k := 0; units.Len() < size-reserve; k++ {
		units.WriteString(before + strconv.Itoa(k) + after)
	}
	return r.head + units.String() + r.tail
}

// Oversized returns a request for each way in which a body format can have too many values.
func Oversized() []Request {
	const (
		json  = "application/json"
		csv   = "text/csv"
		split = `{"dataframe_split":{"columns":["student","skill","correct"],`
	)
	return []Request{
		{"codes", json, true, `{"inputs":[[`, `1,`, `1]]}`},
		{"codes-with-NaN", json, true, `{"inputs":[[`, `NaN,`, `1]]}`},
		{"codes-in-total", json, true, `{"inputs":[`, `[` + strings.Repeat(`1,`, 2000) + `1],`, `[1]]}`},
		{"sequences", json, true, `{"inputs":[`, `[1],`, `[1]]}`},
		{"named-skills", json, true, `{"instances":[{"correct":[1],"skills":[`, `7,`, `7]}]}`},
		{"named-correct", json, true, `{"instances":[{"skills":[7],"correct":[`, `1,`, `1]}]}`},
		{"skill-list", json, true, `{"instances":[{"correct":[1],"skills":[[`, `7,`, `7]]}]}`},
		{"skill-combination", json, true, `{"instances":[{"correct":[1],"skills":["`, `7+`, `7"]}]}`},
		{"columns", json, true, `{"inputs":{"skill":[7],"correct":[1],"student":[`, `1,`, `1]}}`},
		{"records", json, true, `{"dataframe_records":[`, `{},`, `{}]}`},
		{"records-students", json, true, `{"dataframe_records":[`, `{"student":#,"skill":7,"correct":1},`, `{}]}`},
		{"split-rows", json, true, split + `"data":[`, `[1,7,1],`, `[1,7,1]]}}`},
		{"split-wide-row", json, true, split + `"data":[[`, `1,`, `1]]}}`},
		{"split-index", json, true, split + `"data":[],"index":[`, `1,`, `1]}}`},
		{"split-nested-index", json, false, split + `"data":[],"index":[`, `[` + strings.Repeat(`1,`, 2000) + `NaN],`, `1]}}`},
		{"params", json, true, `{"inputs":[[1]],"params":{"skills":[`, `7,`, `7]}}`},
		{"keys", json, true, `{`, `"#":0,`, `"k":0}`},
		{"csv-rows", csv, true, "student,skill,correct\n", "1,7,1\n", ""},
		{"csv-wide-row", csv, true, "student,skill,correct\n", ",", ""},
		{"csv-long-cell", csv, true, "student,skill,correct\n1,", "7+", "7,1"},
	}
}

// Allocated returns how many bytes the process allocates while f runs. No other test may run in parallel.
func Allocated(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}
