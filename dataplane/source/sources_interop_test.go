//go:build interop

package source_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/source"
	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/support/host"
	"cohort/dataplane/table"
)

// site holds a real PostgreSQL, Kafka and S3 server, each with an initially empty event log.
type site struct {
	postgres *servers.Postgres
	kafka    *servers.Kafka
	s3       *servers.S3
	topic    string
	log      servers.AttemptLog
}

// TestInteropSources_ExtractFromRealServers runs the real binary on real servers. Its tests share the broker, which is slow to start.
func TestInteropSources_ExtractFromRealServers(t *testing.T) {
	broker := servers.StartKafka(t)
	t.Run("GiveTheSameShards", func(t *testing.T) { sourcesGiveTheSameShards(t, broker) })
	t.Run("ASecondRunReadsOnlyWhatIsNew", func(t *testing.T) { secondRunReadsOnlyWhatIsNew(t, broker) })
	t.Run("ExpiredRecords", func(t *testing.T) { expiredRecords(t, broker) })
	t.Run("KilledExtractions", func(t *testing.T) { killedExtractions(t, broker) })
}

// logURL is the environment variable that passes the database URL to the product.
const logURL = "COHORT_INTEROP_POSTGRES"

func startServers(t *testing.T, broker *servers.Kafka, topic string, log servers.AttemptLog) *site {
	t.Helper()
	s := &site{servers.StartPostgres(t), broker, servers.StartS3(t), topic, log}
	servers.Execute(t, servers.ConnectPostgres(t, s.postgres.URL("postgres")), servers.LogTable)
	kafkatest.Connect(t, []string{s.kafka.Plain}).Create(t, topic, 4)
	t.Setenv(logURL, s.postgres.URL("postgres"))
	return s
}

// add appends attempts to the three logs. In Kafka they are spread across the partitions, and are not in time order.
func (s *site) add(t *testing.T, from, to int) {
	t.Helper()
	s.log.Copy(t, servers.ConnectPostgres(t, s.postgres.URL("postgres")), from, to)
	s.kafka.Fill(t, s.topic, 4, to-from, func(k int) []byte { return s.log.JSON(from + k) })
	s.s3.Load(t, "log", to-from, func(k int) servers.LakeRow { return s.log.Row(from + k) })
}

// specs returns the source settings for the three logs.
func (s *site) specs() map[string]settings.Source {
	return map[string]settings.Source{
		"postgres": {Kind: "postgres", Postgres: settings.Postgres{URL: "env:" + logURL, Table: "log"}},
		"kafka":    {Kind: "kafka", Kafka: settings.Kafka{Brokers: []string{s.kafka.Plain}, Topics: []string{s.topic}}},
		"lake":     {Kind: "lake", Lake: settings.Lake{URL: s.s3.URL("lake", "log"), Pattern: "day=*/*.parquet"}},
	}
}

// sections returns the settings from specs as job file sections.
func (s *site) sections() map[string]string {
	return map[string]string{
		"postgres": postgresSource("env:" + logURL), "kafka": kafkaSource(s.kafka, s.topic), "lake": lakeSource(s.s3.URL("lake", "log")),
	}
}

// sourcesGiveTheSameShards loads the same events into a server of each kind and into files. It checks that all give the
// same shards, and logs the extraction rates.
func sourcesGiveTheSameShards(t *testing.T, broker *servers.Kafka) {
	n := servers.Events(t)
	log := servers.AttemptLog{Users: 20_011}
	if testing.Short() {
		log.Users = 2003
	}
	s := startServers(t, broker, "shards", log)
	s.add(t, 0, n)
	file := filepath.Join(t.TempDir(), "log.csv")
	if err := os.WriteFile(file, s.log.CSV(0, n), 0o600); err != nil {
		t.Fatal(err)
	}
	if !testing.Short() {
		for _, name := range []string{"lake", "kafka", "postgres"} {
			readRate(t, name, s.specs()[name], n)
		}
	}
	p := startProduct(t)
	want := p.extract(p.pipeline("csv", csvSource(file)))
	report := func(name string, e extracted) {
		t.Helper()
		t.Logf("%-8s extract stage: %d events in %v, %.0f events/s (load %.1f)", name, e.Events, e.took, float64(e.Events)/e.took.Seconds(), servers.Load(t))
		if e.Events != int64(n) || e.Read != int64(n) || e.Dataset != want.Dataset || e.Shards != want.Shards {
			t.Errorf("%s: %+v, want %d events as of the CSV: %+v", name, e, n, want)
		}
	}
	report("csv", want)
	lines := []byte{}
	for k := range n {
		lines = append(append(lines, s.log.JSON(k)...), '\n')
	}
	sections := s.sections()
	for name, text := range map[string][]byte{"tsv": bytes.ReplaceAll(s.log.CSV(0, n), []byte(","), []byte("\t")), "json": lines} {
		path := filepath.Join(t.TempDir(), "log."+name)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		sections[name] = csvSource(path)
	}
	for name, section := range sections {
		report(name, p.extract(p.pipeline(name, section)))
	}
}

// readRate logs how fast a source's events are read, masked and collected, and how much CPU time this process uses. The
// rest of the time is spent in the server or waiting.
func readRate(t *testing.T, name string, spec settings.Source, n int) {
	t.Helper()
	src, err := source.Open(t.Context(), spec, source.Cluster{})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close() //nolint:errcheck // nothing is written to it
	events, used, start := lake.NewEvents(), host.CPUTime(), time.Now()
	plan, _, err := src.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	planned := time.Since(start)
	r := &table.Reader{Mapper: table.NewMapper(servers.LogColumns(), mask.New([]byte("key")), table.Bounds{}), Emit: events.Add}
	if err := src.Read(t.Context(), plan, r); err != nil {
		t.Fatal(err)
	}
	took := time.Since(start)
	used = host.CPUTime() - used
	t.Logf("%-8s read: %d events in %v (%v of it the plan), %.0f events/s; this process %.2f cores, %.2f µs an event (load %.1f)",
		name, n, took.Round(time.Millisecond), planned.Round(time.Millisecond), float64(n)/took.Seconds(),
		used.Seconds()/took.Seconds(), float64(used.Microseconds())/float64(n), servers.Load(t))
	if events.Len() != n {
		t.Errorf("%s: %d events, want %d", name, events.Len(), n)
	}
}

// secondRunReadsOnlyWhatIsNew runs a whole pipeline on each server. It reruns it with no new events, and then with one
// more day of events.
func secondRunReadsOnlyWhatIsNew(t *testing.T, broker *servers.Kafka) {
	s := startServers(t, broker, "increments", servers.AttemptLog{Users: 997})
	before, after := s.log.Day(2), s.log.Day(3)
	s.add(t, 0, before)
	p := startProduct(t)
	weights := func(job string) string { return p.await(job, "train").Outputs["weights"] }
	for name, section := range s.sections() {
		file := p.pipeline(name, section)
		job := p.submit(file)
		p.ends(job)
		if e := p.finish(job); e.Read != int64(before) {
			t.Errorf("%s: %d rows read, want %d", name, e.Read, before)
		}
		start := time.Now()
		if _, err := p.Command(t.Context(), "job", "run", "-o", "json", file); err != nil {
			t.Fatal(err)
		}
		took := time.Since(start)
		t.Logf("%-8s with nothing new: %v (load %.1f)", name, took.Round(time.Millisecond), servers.Load(t))
		again := p.last(name)
		for _, stage := range again.Stages {
			if stage.Reused == "" {
				t.Errorf("%s: with nothing new, stage %s is run", name, stage.Name)
			}
		}
		if len(again.Stages) == 0 || again.ID == job {
			t.Errorf("%s: got job %s with %d stages, want a second job with reused stages", name, again.ID, len(again.Stages))
		}
	}
	s.add(t, before, after)
	for name := range s.sections() {
		file := filepath.Join(p.Dir, name+".yaml")
		job := p.submit(file)
		p.ends(job)
		more := p.finish(job)
		fresh := p.submit(file, "--set", "fresh=true")
		p.ends(fresh)
		full := p.finish(fresh)
		t.Logf("%-8s with a day more: %d of %d rows read", name, more.Read, full.Read)
		if more.Read != int64(after-before) || full.Read != int64(after) {
			t.Errorf("%s: with a day of %d more, %d rows are read of %d", name, after-before, more.Read, full.Read)
		}
		if more.Dataset != full.Dataset || more.Shards != full.Shards || weights(job) != weights(fresh) {
			t.Errorf("%s: by increments %+v, in full %+v", name, more, full)
		}
	}
}

// last returns the most recent run of a pipeline.
func (p *product) last(name string) wire.JobView {
	p.t.Helper()
	all, err := p.api.History(p.t.Context(), name, 1)
	if err != nil || len(all) != 1 {
		p.t.Fatalf("%v: %v", err, all)
	}
	return p.view(all[0].ID)
}
