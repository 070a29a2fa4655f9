package accuracy

import (
	"testing"

	"cohort/dataplane/support/envtest"
)

func TestMain(m *testing.M) {
	defer envtest.Isolate()()
	m.Run()
}
