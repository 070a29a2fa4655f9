package backup_test

import (
	"testing"

	"cohort/dataplane/support/envtest"
)

func TestMain(m *testing.M) {
	envtest.Clear()
	m.Run()
}
