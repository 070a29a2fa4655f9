//go:build interop

package servers

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// Kafka is a real broker that runs for the duration of a test.
type Kafka struct {
	Plain, SASL, TLS string // HOST:PORT of each listener; the TLS listener requires the client certificate in ID
	ID               kafkatest.Identity
}

// The credentials for the SASL listener.
const (
	KafkaUser     = "reader"
	KafkaPassword = "open sesame"
)

// StartKafka installs a broker if necessary, and starts it on free ports.
func StartKafka(t testing.TB) *Kafka {
	t.Helper()
	installed := installProgram(t, "kafka")
	jars := filepath.Join(installed, "*")
	s := &Kafka{Plain: porttest.Address(t), SASL: porttest.Address(t), TLS: porttest.Address(t), ID: kafkatest.NewIdentity(t)}
	config := s.configure(t)
	format := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", jars, "kafka.tools.StorageTool", "format",
		"-t", "AAAAAAAAAAAAAAAAAAAAAQ", "-c", config,
		"--add-scram", fmt.Sprintf("SCRAM-SHA-256=[name=%s,password=%s]", KafkaUser, KafkaPassword),
		"--add-scram", fmt.Sprintf("SCRAM-SHA-512=[name=%s,password=%s]", KafkaUser, KafkaPassword))
	if out, err := format.CombinedOutput(); err != nil {
		t.Fatalf("format: %v\n%s", err, out)
	}
	// The shell kills the broker when its standard input closes, which happens during cleanup or if the test process
	// dies.
	log, err := os.Create(filepath.Join(filepath.Dir(config), "kafka.log"))
	if err != nil {
		t.Fatal(err)
	}
	compilers := "-XX:TieredStopAtLevel=4"
	if testing.Short() { // the optimising compiler costs more CPU time than it saves in a short run
		compilers = "-XX:TieredStopAtLevel=1"
	}
	server := exec.Command("sh", "-c", `"$@" & cat; kill -KILL $!; wait`, "sh", //nolint:noctx // it exits when its input closes
		"java", "-Xms256m", "-Xmx512m", "-XX:+UseSerialGC", compilers, "-cp", jars, "kafka.Kafka", config)
	server.Stdout = log
	server.Stderr = log
	in, err := server.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = in.Close() // makes the shell kill the broker
		_ = server.Wait()
		_ = log.Close()
	})
	s.await(t, log.Name())
	return s
}

func stderrOf(err error) []byte {
	if exit, ok := err.(*exec.ExitError); ok { //nolint:errorlint // os/exec does not wrap this error
		return exit.Stderr
	}
	return nil
}

func (s *Kafka) configure(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	controller := porttest.Address(t)
	var pair []byte
	for _, file := range []string{s.ID.Key, s.ID.Cert} {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		pair = append(pair, b...)
	}
	keystore := filepath.Join(dir, "pair.pem")
	if err := os.WriteFile(keystore, pair, 0o600); err != nil {
		t.Fatal(err)
	}
	scram := "org.apache.kafka.common.security.scram.ScramLoginModule required;"
	lines := []string{
		"process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@" + controller,
		"listeners=PLAIN://" + s.Plain + ",SASL://" + s.SASL + ",TLS://" + s.TLS + ",CONTROLLER://" + controller,
		"listener.security.protocol.map=PLAIN:PLAINTEXT,SASL:SASL_PLAINTEXT,TLS:SSL,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name=PLAIN", "controller.listener.names=CONTROLLER", "log.dirs=" + filepath.Join(dir, "data"),
		"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1", "auto.create.topics.enable=false",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1",
		"log.cleaner.backoff.ms=200", "log.cleaner.dedupe.buffer.size=2000000", "log.retention.check.interval.ms=1000",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
		"listener.name.sasl.scram-sha-256.sasl.jaas.config=" + scram, "listener.name.sasl.scram-sha-512.sasl.jaas.config=" + scram,
		"listener.name.sasl.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
		fmt.Sprintf("listener.name.sasl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_%s=%q;", KafkaUser, KafkaPassword),
		"listener.name.tls.ssl.keystore.type=PEM", "listener.name.tls.ssl.keystore.location=" + keystore,
		"listener.name.tls.ssl.truststore.type=PEM", "listener.name.tls.ssl.truststore.location=" + s.ID.CA, "listener.name.tls.ssl.client.auth=required",
	}
	path := filepath.Join(dir, "server.properties")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// await waits until the broker responds.
func (s *Kafka) await(t testing.TB, log string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Plain))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	if err := poll.Every(100*time.Millisecond).Retry(ctx, func() error { return client.Ping(ctx) }); err != nil {
		out, _ := os.ReadFile(log)
		t.Fatalf("the broker does not respond: %v\n%s", err, out)
	}
}

// Load creates a topic and fills it.
func (s *Kafka) Load(t testing.TB, topic string, partitions int32, n int, value func(k int) []byte) {
	t.Helper()
	kafkatest.Connect(t, []string{s.Plain}).Create(t, topic, partitions)
	s.Fill(t, topic, partitions, n, value)
}

// Fill writes n records to the partitions of a topic in round-robin order, as fast as one idempotent producer can.
// value returns the value of record k.
func (s *Kafka) Fill(t testing.TB, topic string, partitions int32, n int, value func(k int) []byte) {
	t.Helper()
	b := kafkatest.Connect(t, []string{s.Plain}, kgo.ProducerLinger(20*time.Millisecond), kgo.MaxBufferedRecords(100_000),
		kgo.ProducerBatchCompression(kgo.Lz4Compression()))
	var mu sync.Mutex
	var failed error
	for k := range n {
		r := &kgo.Record{Topic: topic, Partition: int32(k) % partitions, Value: value(k)}
		b.Client.Produce(t.Context(), r, func(_ *kgo.Record, err error) {
			if err != nil {
				mu.Lock()
				failed = err
				mu.Unlock()
			}
		})
	}
	if err := b.Client.Flush(t.Context()); err != nil || failed != nil {
		t.Fatal(err, failed)
	}
}
