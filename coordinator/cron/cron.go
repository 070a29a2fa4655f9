// Package cron parses five-field cron expressions and computes their run times in a time zone,
// including across daylight saving time transitions. Times are Unix milliseconds. The package never
// reads the clock.
package cron

import (
	"errors"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // zones are known on machines that have no zone files too

	"github.com/robfig/cron/v3"
)

// Line is a parsed cron expression with its time zone. The zero Line never fires.
type Line struct {
	fields *cron.SpecSchedule // matched against wall-clock times that are represented as UTC
	zone   *time.Location
	wall   bool // the hour field does not begin with *, so the expression follows the wall clock; see Next
}

// fieldNames returns the name and the allowed values of each of the five fields.
func fieldNames() [5][2]string {
	return [5][2]string{
		{"minute", "0-59"},
		{"hour", "0-23"},
		{"day of month", "1-31"},
		{"month", "1-12 or JAN-DEC"},
		{"day of week", "0-6 or SUN-SAT, where Sunday is 0"},
	}
}

const options = cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor

// Parse parses a cron expression for the given time zone. The expression has five fields, or is one of @yearly,
// @monthly, @weekly, @daily and @hourly. The error names the invalid field.
func Parse(line string, zone *time.Location) (Line, error) {
	line = strings.TrimSpace(line)
	l := Line{zone: zone, wall: line != "@hourly"}
	var fields []string
	if !strings.HasPrefix(line, "@") {
		fields = strings.Fields(line)
		if err := checkFields(fields); err != nil {
			return Line{}, err
		}
		l.wall = !isUnrestricted(fields[1])
	}
	parsed, err := cron.NewParser(options).Parse(line)
	var ok bool
	l.fields, ok = parsed.(*cron.SpecSchedule)
	if err != nil || !ok {
		return Line{}, fmt.Errorf(`%q is not a known schedule; use @yearly, @monthly, @weekly, @daily, @hourly or five fields such as "*/30 * * * *"`, line)
	}
	l.fields.Location = time.UTC
	if len(fields) > 0 {
		keepStars(l.fields, fields[2], fields[4])
	}
	if l.Next(0) == 0 {
		return Line{}, fmt.Errorf("%q specifies a date that never occurs", line)
	}
	return l, nil
}

// isUnrestricted reports whether a field begins with a star, as * and */2 do.
func isUnrestricted(field string) bool {
	return strings.HasPrefix(field, "*") || strings.HasPrefix(field, "?")
}

// star is the bit with which the cron library marks an unrestricted field.
const star = 1 << 63

// keepStars marks day fields such as */2 as unrestricted, which the library fails to do for a field with a step. In
// standard cron, a day must match both day fields if either is unrestricted. If both are restricted, one match is
// enough.
func keepStars(s *cron.SpecSchedule, dayOfMonth, dayOfWeek string) {
	if isUnrestricted(dayOfMonth) {
		s.Dom |= star
	}
	if isUnrestricted(dayOfWeek) {
		s.Dow |= star
	}
}

// checkFields validates each field separately, so that the error can name the invalid field.
func checkFields(fields []string) error {
	names := fieldNames()
	if len(fields) != len(names) {
		return fmt.Errorf("%q has %d fields; expected five: minute, hour, day of month, month, day of week", strings.Join(fields, " "), len(fields))
	}
	for k, f := range fields {
		try := []string{"*", "*", "*", "*", "*"}
		try[k] = f
		bad := strings.Contains(f, "=") || strings.Trim(f, ",") != f || strings.Contains(f, ",,")
		if !bad {
			_, err := cron.NewParser(options).Parse(strings.Join(try, " "))
			bad = err != nil
		}
		if bad {
			return fmt.Errorf("%s %q is not valid; use %s, lists, ranges, steps or *", names[k][0], f, names[k][1])
		}
	}
	return nil
}

// Zone returns the time zone with the given IANA name. An empty name means UTC.
func Zone(name string) (*time.Location, error) {
	if name == "Local" {
		return nil, errors.New(`"Local" depends on the machine: use an IANA time zone such as Europe/Berlin`)
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("%q is not an IANA time zone such as Europe/Berlin", name)
	}
	return zone, nil
}
