//go:build interop

package files_test

import (
	"bytes"
	"strings"
	"testing"

	"cohort/dataplane/lake"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/storage/objectstore"
	"cohort/dataplane/table"
)

func TestInteropAzure_GivesSameEventsAsS3(t *testing.T) {
	s := servers.StartS3(t)
	location, b := servers.StartAzure(t)
	s.Load(t, "logs", 80_000, lakeAnswer)
	from, err := objectstore.OpenURL(t.Context(), s.URL("lake", "logs"))
	if err != nil {
		t.Fatal(err)
	}
	servers.CopyBucket(t, from, b)
	inS3, inAzure := lake.NewEvents(), lake.NewEvents()
	readLake(t, openDays(t, s.URL("lake", "logs")), nil, inS3)
	l := openDays(t, location)
	plan, _ := readLake(t, l, nil, inAzure)
	if inS3.Len() != 80_000 || datasetID(t, inS3) != datasetID(t, inAzure) {
		t.Errorf("%d events in S3, %d in Azure, or others", inS3.Len(), inAzure.Len())
	}
	if _, more := readLake(t, l, plan, inAzure); more {
		t.Error("something is new")
	}

	const name = "day=2026-09-01/part-0.parquet"
	if err := b.Put(t.Context(), name, bytes.NewReader(servers.LakeParquet(t, []servers.LakeRow{lakeAnswer(7)}))); err != nil {
		t.Fatal(err)
	}
	r := &table.Reader{Mapper: lakeMapper(), Emit: lake.NewEvents().Add}
	refusal(t, l.Read(t.Context(), plan, r), name, "has changed since this extraction was planned")
	_, _, err = openDays(t, strings.Replace(location, "lake", "none", 1)).Plan(t.Context(), nil)
	refusal(t, err, "azblob://none/logs", "no such container")
	t.Setenv("AZURE_STORAGE_KEY", "d3Jvbmc=")
	_, _, err = openDays(t, location).Plan(t.Context(), nil)
	refusal(t, err, "azblob://lake/logs", "access is denied")
}
