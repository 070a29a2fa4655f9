package scoring

import (
	"fmt"
	"time"
	_ "time/tzdata" // for machines that have no zone files
)

// ParseDate parses the request parameters "at" and "zone", which say when the next question is asked. "at" is a date
// and time, or a date alone, which means midnight in the zone. An empty value or today's date means now. An empty zone
// means UTC.
func ParseDate(at, zone string, now time.Time) (time.Time, *time.Location, error) {
	location, err := time.LoadLocation(zone)
	if err != nil {
		return now, nil, fmt.Errorf("zone %.60q is not a time zone such as Europe/Berlin", zone)
	}
	now = now.In(location).Truncate(time.Second)
	if at == "" || at == now.Format(time.DateOnly) {
		return now, location, nil
	}
	layouts := []string{time.RFC3339, time.DateOnly, "2006-01-02T15:04:05", time.DateTime, time.DateTime + "Z07:00"}
	for _, layout := range layouts {
		if t, err := time.ParseInLocation(layout, at, location); err == nil {
			return t, location, nil
		}
	}
	return now, nil, fmt.Errorf("the value of \"at\" is %.60q, but must be a date such as 2027-06-14 or a time such as 2027-06-14T08:00:00+02:00", at)
}

// FromQueryOrBody returns the value of a parameter that may be in a request's query or in its body. It returns an error
// if the two differ. An empty string means that the parameter is absent there.
func FromQueryOrBody(name, query, body string) (string, error) {
	switch {
	case body == "":
		return query, nil
	case query != "" && query != body:
		return "", fmt.Errorf("%s is %.60q in the query and %.60q in the body: send only one of them", name, query, body)
	}
	return body, nil
}
