package archive_test

import (
	"testing"

	"cohort/dataplane/envtest"
)

func TestMain(m *testing.M) {
	envtest.Clear()
	m.Run()
}
