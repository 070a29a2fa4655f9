package logtest

import (
	"fmt"
	"strings"

	"cohort/dataplane"
)

// CompareEvents gives sets of events one order.
func CompareEvents(a, b dataplane.Event) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) }
