package cli

import (
	"errors"
	"testing"
)

func TestCheckCoordinators_PassesNoCheckWithoutData(t *testing.T) {
	t.Parallel()
	got := checkCoordinators([]checkup{{id: "c1", err: errors.New("down")}, {id: "c2", err: errors.New("down")}})
	if len(got) != 1 || got[0].Check != "coordinators" || got[0].Status != "warn" {
		t.Errorf("got %+v, want only a warning about the coordinators", got)
	}
}
