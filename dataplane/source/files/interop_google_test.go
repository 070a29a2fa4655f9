//go:build interop

package files_test

import (
	"testing"

	"cohort/dataplane/lake"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/storage/objectstore"
)

func TestInteropGCS_GivesSameEventsAsS3(t *testing.T) {
	s := servers.StartS3(t)
	servers.StartGoogle(t)
	s.Load(t, "logs", 80_000, lakeAnswer)
	from, err := objectstore.OpenURL(t.Context(), s.URL("lake", "logs"))
	if err != nil {
		t.Fatal(err)
	}
	to, err := objectstore.OpenURL(t.Context(), "gs://lake/logs")
	if err != nil {
		t.Fatal(err)
	}
	servers.CopyBucket(t, from, to)
	inS3, inGoogle := lake.NewEvents(), lake.NewEvents()
	readLake(t, openDays(t, s.URL("lake", "logs")), nil, inS3)
	l := openDays(t, "gs://lake/logs")
	plan, _ := readLake(t, l, nil, inGoogle)
	if inS3.Len() != 80_000 || datasetID(t, inS3) != datasetID(t, inGoogle) {
		t.Errorf("%d events in S3, %d in Google Cloud, or others", inS3.Len(), inGoogle.Len())
	}
	if _, more := readLake(t, l, plan, inGoogle); more {
		t.Error("something is new")
	}
}
