package tabletest

import (
	"time"

	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// TimeMapper returns a Mapper for Columns with the given time zone and time unit.
func TimeMapper(zone, unit string) *table.Mapper {
	c := Columns()
	c.TimeZone = zone
	c.TimeUnit = unit
	return table.NewMapper(c, mask.New(nil), table.Bounds{})
}

// MapTime returns the time of one value in RFC 3339, or "" if the value is rejected.
func MapTime(m *table.Mapper, text string) string {
	e, _, fault := m.Event(&schema.Values{schema.FieldStudent: "u", schema.FieldSkill: "k", schema.FieldCorrect: "1", schema.FieldTime: text})
	if fault != nil {
		return ""
	}
	return time.UnixMicro(e.Time).UTC().Format(time.RFC3339)
}
