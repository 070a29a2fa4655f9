package doctor

import (
	"fmt"
	"strings"

	"cohort/coordinator/wire"
)

// checkConditions returns a warning for each alert condition that holds, and one for the conditions that no rule watches. err is
// the error of the request that listed them.
func checkConditions(conditions []wire.AlertCondition, err error) []Finding {
	if err != nil {
		return []Finding{{"alerts", "warn", fmt.Sprintf("not checked, because the conditions cannot be listed: %v", err)}}
	}
	var list []Finding
	var unwatched []string
	for _, c := range conditions {
		if c.Count > 0 {
			list = append(list, Finding{c.Name, "warn", c.Text})
		}
		if !c.Watched {
			unwatched = append(unwatched, c.Name)
		}
	}
	if len(list) == 0 {
		list = append(list, Finding{"alerts", "ok", fmt.Sprintf("none of the %d alert conditions holds", len(conditions))})
	}
	if len(unwatched) > 0 {
		detail := "no alert rule watches " + strings.Join(unwatched, ", ") + ": set alerts.keep_defaults: true"
		list = append(list, Finding{"rules", "warn", detail})
	}
	return list
}
