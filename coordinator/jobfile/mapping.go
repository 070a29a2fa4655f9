package jobfile

import (
	"cmp"
	"encoding/json"
	"fmt"

	"cohort/dataplane/table/schema"
)

// ParseMapping parses the keys data.columns and data.multi_skill of a job file, for a table that may lack optional columns of the job's
// data. It therefore assumes no columns, and accepts the settings of columns that are not mapped. The time defaults to $row.
func ParseMapping(columns map[string]any, multiSkill string) (DataSpec, error) {
	data := map[string]any{"columns": columns, "multi_skill": cmp.Or(multiSkill, DefaultSpec().Data.MultiSkill)}
	text, err := json.Marshal(map[string]any{"data": data})
	if err != nil {
		return DataSpec{}, fmt.Errorf("encode the columns: %w", err)
	}
	var spec Spec
	d := newDecoder("request", nil)
	if root := d.parseDocument(text); root != nil {
		d.decode(root, &spec)
		setEmptyIsWrong(root, &spec.Data.Columns.Correct)
		spec.Data.Columns.Time = cmp.Or(spec.Data.Columns.Time, schema.ColumnRow)
		d.checkMapping(&spec.Data)
	}
	if len(d.faults) > 0 {
		return DataSpec{}, &SpecError{Faults: d.sortedErrors()}
	}
	return spec.Data, nil
}
