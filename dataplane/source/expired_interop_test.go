//go:build interop

package source_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/source/servers"
)

// answerCounts is a part of the result of an extraction.
type answerCounts struct{ Events, Read, Gap, Lost int }

// runToEnd runs a job file with overrides.
func (p *product) runToEnd(file string, overrides ...string) wire.JobView {
	p.t.Helper()
	var args []string
	for _, o := range overrides {
		args = append(args, "--set", o)
	}
	job := p.submit(file, args...)
	p.poll(job+" ends", func() bool { return p.view(job).Status.Final() }, new(error))
	return p.view(job)
}

func (p *product) expectCounts(want answerCounts, file string, overrides ...string) wire.JobView {
	p.t.Helper()
	return p.checkCounts(want, p.runToEnd(file, overrides...))
}

func (p *product) checkCounts(want answerCounts, j wire.JobView) wire.JobView {
	p.t.Helper()
	var got answerCounts
	if err := json.Unmarshal(j.Result["dataset"], &got); err != nil || got != want || j.Status != wire.Done {
		p.t.Fatalf("job %s: got %+v and status %s (%s), want %+v", j.ID, got, j.Status, j.Reason, want)
	}
	return j
}

func (p *product) expectFailure(reason, file string, overrides ...string) {
	p.t.Helper()
	if j := p.runToEnd(file, overrides...); j.Status != wire.Failed || !strings.Contains(j.Reason, reason) {
		p.t.Fatalf("with %q: got status %s (%s), want a failure with %q", overrides, j.Status, j.Reason, reason)
	}
}

func (p *product) expectReproduction(version string, fromStored bool) {
	p.t.Helper()
	out, err := p.Command(p.t.Context(), "model", "reproduce", version)
	if err != nil || strings.Contains(out, "stored dataset") != fromStored {
		p.t.Fatalf("got %q and error %v, want a reproduction (from the stored dataset: %t)", out, err, fromStored)
	}
}

// expiredRecords checks that a pipeline outlives its topic's retention.
func expiredRecords(t *testing.T, broker *servers.Kafka) {
	const topic = "expiring"
	log := servers.AttemptLog{Users: 53}
	admin := kafkatest.Connect(t, []string{broker.Plain})
	admin.Create(t, topic, 2)
	send := func(from, to int) {
		broker.Fill(t, topic, 2, to-from, func(k int) []byte { return log.JSON(from + k) })
	}
	p := startProduct(t)
	file := p.pipeline(topic, "register: {model: tutor}\n"+kafkaSource(broker, topic))
	send(0, 800)
	p.expectCounts(answerCounts{Events: 800, Read: 800}, file)
	p.expectReproduction("tutor@1", false)
	admin.Retain(t, topic, 0, 300)
	p.expectReproduction("tutor@1", true)

	send(800, 900)
	twoBrokers := fmt.Sprintf("source.kafka.brokers=[%q, %q]", broker.Plain, strings.Replace(broker.Plain, "127.0.0.1", "localhost", 1))
	p.expectCounts(answerCounts{Events: 900, Read: 100}, file, twoBrokers)
	p.expectCounts(answerCounts{Events: 900, Read: 100}, file) // the experiment has continued only its own copy
	p.expectFailure("would lose 300 earlier answers", file, "data.columns.elapsed_unit=s")

	send(900, 1000)
	admin.Retain(t, topic, 0, 454)
	admin.Retain(t, topic, 1, 453)
	p.expectFailure("7 records expired unread", file)
	admin.Retain(t, topic, 0, 500) // the failed run has stored these records
	p.expectCounts(answerCounts{Events: 993, Gap: 7}, file, "source.accept_gap=true")
	p.expectCounts(answerCounts{Events: 993, Gap: 7}, file)
	send(1000, 1400)
	p.expectCounts(answerCounts{Events: 1393, Read: 400, Gap: 7}, file)
	p.expectCounts(answerCounts{Events: 447, Read: 447, Lost: 946}, file, "fresh=true")
}

func TestInteropSources_KeepAnswersOfPrunedTable(t *testing.T) {
	server := servers.StartPostgres(t)
	db := servers.ConnectPostgres(t, server.URL("postgres"))
	servers.Execute(t, db, servers.LogTable)
	t.Setenv(logURL, server.URL("postgres"))
	t.Setenv("OTHER_URL", server.URL("postgres"))
	log := servers.AttemptLog{Users: 53}
	p := startProduct(t)
	file := p.pipeline("pruned", "register: {model: tutor}\n"+postgresSource("env:"+logURL))
	log.Copy(t, db, 0, 800)
	p.expectCounts(answerCounts{Events: 800, Read: 800}, file)

	servers.Execute(t, db, "DELETE FROM log WHERE id IN (SELECT id FROM log ORDER BY id LIMIT 300)")
	p.expectReproduction("tutor@1", true)
	p.expectFailure("would lose 300 earlier answers", file, "source.postgres.url=env:OTHER_URL")
	p.expectCounts(answerCounts{Events: 800, Read: 500}, file, "source.postgres.batch=50")
	p.expectCounts(answerCounts{Events: 800, Read: 500}, file) // the experiment has continued only its own copy
	log.Copy(t, db, 800, 900)
	p.expectCounts(answerCounts{Events: 900, Read: 100}, file)

	servers.Execute(t, db, "ALTER TABLE log RENAME TO old; CREATE TABLE log AS TABLE old")
	p.expectFailure("source.accept_gap=true", file)
	p.expectCounts(answerCounts{Events: 900, Read: 600}, file, "source.accept_gap=true")
	p.expectCounts(answerCounts{Events: 600, Read: 600, Lost: 300}, file, "source.postgres.mode=full")
}

func TestInteropSources_MapDetailsOfPrunedTable(t *testing.T) {
	server := servers.StartPostgres(t)
	db := servers.ConnectPostgres(t, server.URL("postgres"))
	servers.Execute(t, db, servers.LogTable)
	t.Setenv(logURL, server.URL("postgres"))
	servers.AttemptLog{Users: 53}.Copy(t, db, 0, 800)
	p := startProduct(t)
	file := p.pipeline("details", "register: {model: tutor}\n"+postgresSource("env:"+logURL))
	datasetOf := func(read int, overrides ...string) string {
		var dataset struct{ ID string }
		j := p.expectCounts(answerCounts{Events: 800, Read: read}, file, overrides...)
		if err := json.Unmarshal(j.Result["dataset"], &dataset); err != nil {
			t.Fatal(err)
		}
		return dataset.ID
	}
	original := datasetOf(800)

	servers.Execute(t, db, "ALTER TABLE log ADD is_first boolean DEFAULT true, ADD choices smallint DEFAULT 4")
	columns := []string{"data.columns.first_try=is_first", "data.columns.options=choices"}
	want := datasetOf(800, append(columns, "name=reference")...)
	servers.Execute(t, db, "DELETE FROM log WHERE id IN (SELECT id FROM log ORDER BY id LIMIT 300)")
	if got := datasetOf(500, columns...); got == original || got == want {
		t.Errorf("got dataset %s, want values only in the remaining rows", got)
	}
	if got := datasetOf(500, "data.columns.first_try=true", "data.columns.options=4"); got != want {
		t.Errorf("got dataset %s, want that of the whole table, %s", got, want)
	}
}
