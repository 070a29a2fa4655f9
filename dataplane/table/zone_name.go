package table

import (
	"strings"
	"time"
	_ "time/tzdata" // for machines that have no zone files

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
)

// readTime parses a date and time into Unix microseconds. It first tries timeparse.Read. If that fails, it cuts off a
// zone name such as Europe/Berlin or EST, and interprets the rest in that zone.
func (m *Mapper) readTime(text string, order timeparse.DateOrder) (int64, timeparse.Fault) {
	at, fault := timeparse.Read(text, order, m.zone, m.Rules)
	if fault == timeparse.NoFault || fault == timeparse.Ambiguous || m.Rules.Before(schema.ExportRules) {
		return at, fault
	}

	text = strings.ReplaceAll(text, "\u2212", "-") // some locales write negative offsets with the Unicode minus sign
	rest, name := timeparse.CutZoneName(text)
	if name == "" {
		return timeparse.Read(text, order, m.zone, schema.NewestRules)
	}
	if timeparse.IsKolibriTime(text) && !m.Rules.Before(schema.IdentityRules) { // Kolibri stores UTC, regardless of the zone name
		return timeparse.Read(rest, order, time.UTC, schema.NewestRules)
	}
	if zone := timeparse.NamedLocation(name); zone != nil {
		return timeparse.Read(rest, order, zone, schema.NewestRules)
	}
	return m.readAbbreviatedZone(rest, name, order)
}

// readAbbreviatedZone parses a date and time whose zone name, such as EST, is not the name of a location. rest is the
// text without the name.
func (m *Mapper) readAbbreviatedZone(rest, name string, order timeparse.DateOrder) (int64, timeparse.Fault) {
	wall, fault := timeparse.Read(rest, order, time.UTC, schema.NewestRules)
	if fault != timeparse.NoFault {
		return 0, fault
	}
	// If another zone gives the same result, the text has its own offset, which takes precedence over the name.
	shifted, _ := timeparse.Read(rest, order, time.FixedZone("", 1), schema.NewestRules)
	if shifted == wall {
		return wall, timeparse.NoFault
	}

	name = strings.ToUpper(name)
	if known, ok := timeparse.ZoneAbbreviations()[name]; ok {
		return known.Resolve(name, wall, m.zone)
	}
	if at, fault := timeparse.Read(rest+" "+name, order, m.zone, schema.NewestRules); fault == timeparse.NoFault {
		return at, timeparse.NoFault // the name was an offset in brackets, such as (UTC+01:00)
	}
	return 0, timeparse.UnknownZone
}

// withoutZoneName returns a time without its zone name, for checks that concern only the date.
func (m *Mapper) withoutZoneName(text string) string {
	if m.Rules.Before(schema.ExportRules) {
		return text
	}
	rest, _ := timeparse.CutZoneName(strings.ReplaceAll(text, "\u2212", "-"))
	return rest
}
