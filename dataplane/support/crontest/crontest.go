// Package crontest gives tests on the real clock a schedule that does not fire while they run.
package crontest

import (
	"fmt"
	"time"
)

// DistantHour returns the hour of the day, in UTC, that is furthest from now.
func DistantHour() int { return time.Now().UTC().Add(12 * time.Hour).Hour() }

// Daily returns a cron expression that fires every day at DistantHour.
func Daily() string { return fmt.Sprintf("0 %d * * *", DistantHour()) }
