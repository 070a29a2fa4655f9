package bench

import (
	"encoding/json"
	"fmt"
)

// Mapping tells the programs of a JobBenchmark how to read its event log.
type Mapping struct {
	DataSection   string // the data section of the job file, with absolute paths and a final newline
	Student, Time string // the columns by which DuckDB sorts
}

// mapping returns b.Mapping, or else the mapping of a simulated log.
func (b JobBenchmark) mapping() Mapping {
	if b.Mapping != nil {
		return *b.Mapping
	}
	events, _ := json.Marshal(b.Events) // a string always encodes
	if b.Interleaved {
		section := fmt.Sprintf("data: {events: %s, columns: {id: answer_id, time: answered_at}}\n", events)
		return Mapping{DataSection: section, Student: "user_id", Time: "answered_at"}
	}
	return Mapping{DataSection: fmt.Sprintf("data: {events: %s}\n", events), Student: "user_id", Time: "order_id"}
}
