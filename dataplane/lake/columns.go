package lake

import "cohort/dataplane"

// eventColumns says which optional columns a Parquet file of a dataset has. The column elapsed
// exists if any event of the dataset has a response time; the others exist if any event of the part has
// a value for them.
type eventColumns struct{ elapsed, order, rank, together, groups bool }

// numbers returns the names of the optional columns of numbers, in the order of the file.
func (c eventColumns) numbers() (names []string) {
	for _, f := range []struct {
		name string
		is   bool
	}{{"elapsed", c.elapsed}, {"order", c.order}, {"rank", c.rank}} {
		if f.is {
			names = append(names, f.name)
		}
	}
	return names
}

// columns returns the columns of a file with these optional columns.
func (c eventColumns) columns() []TableColumn {
	all := []TableColumn{
		{"student", dataplane.KindText},
		{"time", dataplane.KindInt},
		{"id", dataplane.KindText},
		{"item", dataplane.KindText},
		{"skill", dataplane.KindText},
		{"correct", kindBool},
	}
	for _, name := range c.numbers() {
		all = append(all, TableColumn{name, dataplane.KindInt})
	}
	if c.together {
		all = append(all, TableColumn{"together", dataplane.KindText})
	}
	if c.groups {
		all = append(all, TableColumn{"groups", dataplane.KindText})
	}
	return all
}

// decodeParquet calls visit for each event of a file, which must have as many as its manifest says. The event is valid until visit
// returns.
func decodeParquet(data []byte, rows int64, visit func(*dataplane.Event) error) error {
	const eventRows = 1 << 10 // decoded at a time, so that they stay in the cache
	columns := func(has func(string) bool) []TableColumn {
		return eventColumns{has("elapsed"), has("order"), has("rank"), has("together"), has("groups")}.columns()
	}
	var e dataplane.Event
	numbers := map[string]*int64{"elapsed": &e.Elapsed, "order": &e.Order, "rank": &e.Rank}
	texts := map[string]*string{"together": &e.Together, "groups": &e.Groups}
	type field struct {
		number *int64
		text   *string
	}
	var fields []field // by optional column
	return readParquet(data, rows, eventRows, columns, func(t *dataplane.Table) error {
		c, optional := t.Columns, t.Columns[6:]
		for _, more := range optional[len(fields):] {
			fields = append(fields, field{numbers[more.Name], texts[more.Name]})
		}
		for row := range t.Rows() {
			e.Student, e.Time, e.ID = c[0].Texts[row], c[1].Ints[row], c[2].Texts[row]
			e.Item, e.Skill, e.Correct = c[3].Texts[row], c[4].Texts[row], c[5].Ints[row] != 0
			for k, f := range fields {
				if f.text != nil {
					*f.text = optional[k].Texts[row]
				} else {
					*f.number = optional[k].Ints[row]
				}
			}
			if err := visit(&e); err != nil {
				return err
			}
		}
		return nil
	})
}
