package routes

import (
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/service/route"
)

// callersFile lists every route with the callers that may use it. It is edited by hand, so that each permission is a decision.
const callersFile = "testdata/route_callers.txt"

var callerNames = map[route.Callers]string{
	route.Admin: "admin", route.Operator: "operator", route.Researcher: "researcher", route.Viewer: "viewer", route.Teacher: "teacher",
	route.App: "app", route.Worker: "worker", route.Coordinator: "coordinator", route.Joining: "joining", route.Anonymous: "anonymous",
}

func TestRoutes_AdmitTheListedCallers(t *testing.T) {
	text, err := os.ReadFile(callersFile)
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]string{}
	for line := range strings.Lines(string(text)) {
		pattern, callers, _ := strings.Cut(strings.TrimSpace(line), ": ")
		listed[pattern] = callers
	}

	a := newGuardedAPI(t)
	for pattern := range a.routes {
		var admitted []string
		for _, kind := range slices.Sorted(maps.Keys(testCallers)) {
			if status, _ := call(t, a, pattern, testCallers[kind]); status == http.StatusTeapot {
				admitted = append(admitted, callerNames[kind])
			}
		}
		if got := strings.Join(admitted, " "); got != listed[pattern] {
			t.Errorf("the router has %q, but %s lists the callers %q", pattern+": "+got, callersFile, listed[pattern])
		}
		delete(listed, pattern)
	}
	for pattern := range listed {
		t.Errorf("%s lists %q, which is not a route", callersFile, pattern)
	}
}
