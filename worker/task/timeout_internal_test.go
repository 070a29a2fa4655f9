package task

import (
	"strings"
	"testing"
	"time"
)

func TestTimeoutError_OmitsZeroUnitsAfterHours(t *testing.T) {
	for limit, want := range map[time.Duration]string{90 * time.Minute: " 1h30m", 2 * time.Hour: " 2h"} {
		err := &TimeoutError{stage: "load", limit: limit}
		if !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %q, want it to end with %q", err, want)
		}
	}
}
