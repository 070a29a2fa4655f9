package decode_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/format/jsonrow"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// connectSchema is a table's schema as Kafka Connect's JSON converter writes it. The user IDs have the SQL type
// numeric(10,0).
const connectSchema = `{"type":"struct","optional":false,"name":"school.answers.Value","fields":[
{"type":"bytes","optional":false,"name":"org.apache.kafka.connect.data.Decimal","version":1,"parameters":{"scale":"0","connect.decimal.precision":"10"},"field":"user"},
{"type":"struct","fields":[{"type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"},"field":"no"}],"field":"item"},
{"type":"string","field":"skill"},{"type":"boolean","field":"right"},{"type":"int64","name":"%s","field":"at"}]}`

func connectValue(kind, user, no string, at int64) string {
	return strings.ReplaceAll(fmt.Sprintf(`{"schema":`+connectSchema+`,"payload":{"user":%s,"item":{"no":%s},"skill":"area","right":true,"at":%d}}`, kind, user, no, at), "\n", " ")
}

func TestKafkaConnect_DecodesPayloadOfEnvelope(t *testing.T) {
	t.Parallel()
	const instant, local, days = "org.apache.kafka.connect.data.Timestamp", "io.debezium.time.MicroTimestamp", "io.debezium.time.Date"
	for name, c := range map[string]struct {
		value, user, item, at string
	}{
		"decimals":      {connectValue(instant, `"AJw="`, `"MDk="`, 1_777_629_600_000), "156", "123.45", "2026-05-01T10:00:00Z"},
		"negative":      {connectValue(instant, `"/w=="`, `"AGQ="`, 0), "-1", "1", "1970-01-01T00:00:00Z"},
		"as numbers":    {connectValue(instant, `156`, `12.5`, 0), "156", "12.5", "1970-01-01T00:00:00Z"},
		"local times":   {connectValue(local, `"AQ=="`, `null`, 1_777_629_600_000_000), "1", "", "2026-05-01T10:00:00"},
		"dates":         {connectValue(days, `"AQ=="`, `null`, 20_574), "1", "", "2026-05-01"},
		"no schema":     {`{"schema":null,"payload":{"user":"u","item":{"no":7},"skill":"area","right":true,"at":5}}`, "u", "7", "5"},
		"payload first": {` { "payload" : {"user":"u","skill":"area","right":true,"at":5}, "schema" : null } `, "u", "", "5"},
		"no envelope":   {`{"user":"u","item":{"no":7},"skill":"area","right":true,"at":5}`, "u", "7", "5"},
	} {
		for _, prefix := range []string{"", "payload."} {
			if prefix != "" && name == "no envelope" {
				continue
			}
			var got schema.Values
			fault := jsonrow.NewConnectFields([schema.NumFields]string{
				schema.FieldStudent: prefix + "user", schema.FieldItem: prefix + "item.no", schema.FieldSkill: prefix + "skill",
				schema.FieldCorrect: prefix + "right", schema.FieldTime: prefix + "at",
			}).Values(c.value, &got)
			want := schema.Values{c.user, c.item, "area", "true", c.at}
			if d := cmp.Diff(want, got); d != "" || fault != nil {
				t.Errorf("%s, %q: %+v %s", name, prefix, fault, d)
			}
		}
	}
}

// The schema of a table may change between records.
func TestKafkaConnect_FollowsSchemaChangesBetweenRecords(t *testing.T) {
	t.Parallel()
	x := jsonrow.NewConnectFields([schema.NumFields]string{schema.FieldStudent: "user"})
	value := connectValue("", `"AJw="`, `1`, 5)
	for _, c := range []struct{ value, want string }{{value, "156"}, {strings.Replace(value, `"scale":"0"`, `"scale":"1"`, 1), "15.6"}, {value, "156"}} {
		var got schema.Values
		if fault := x.Values(c.value, &got); fault != nil || got[schema.FieldStudent] != c.want {
			t.Errorf("%q, %+v; want %s", got[schema.FieldStudent], fault, c.want)
		}
	}
}

func TestKafkaConnect_UnreadableDecimalErrorNamesConnectorSettings(t *testing.T) {
	t.Parallel()
	names := [schema.NumFields]string{schema.FieldStudent: "user"}
	unscaled := strings.Replace(connectValue("", `"AJw="`, `1`, 5), `"scale":"0",`, "", 1)
	variable := `{"schema":{"type":"struct","fields":[{"type":"struct","name":"io.debezium.data.VariableScaleDecimal","field":"user"}]},` +
		`"payload":{"user":{"scale":0,"value":"AJw="}}}`
	for _, value := range []string{unscaled, variable, connectValue("", `"no base64"`, `1`, 5)} {
		fault := jsonrow.NewConnectFields(names).Values(value, new(schema.Values))
		if fault == nil || fault.Column != "user" || !strings.Contains(fault.Text, "decimal.handling.mode") || !strings.Contains(fault.Text, "numeric.mapping") {
			t.Errorf("%+v", fault)
		}
	}
}

func TestKafkaConnect_FileOfEnvelopesGivesSameDatasetAsCSV(t *testing.T) {
	t.Parallel()
	c := settings.Columns{Student: "user", Item: "item.no", Skill: "skill", Correct: settings.Correct{Column: "right"}, Time: "at"}
	text := ""
	plain := "user,item.no,skill,right,at\n"
	for k := range 3 {
		text += connectValue("org.apache.kafka.connect.data.Timestamp", fmt.Sprint(200+k), "12.5", 1_777_629_600_000+int64(k)) + "\n"
		plain += fmt.Sprintf("%d,12.5,area,true,%d\n", 200+k, 1_777_629_600_000+k)
	}
	got, _ := tabletest.DatasetOf(t, text, c)
	want, _ := tabletest.DatasetOf(t, plain, c)
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	found, err := decode.Header(t.Context(), tabletest.TextFile("log.json", text))
	if err != nil || strings.Join(found, " ") != "at item item.no right skill user" {
		t.Errorf("%q, %v", found, err)
	}
}

// JSON writers may omit keys with empty values.
func TestJSON_ReadsOmittedKeyAsEmptyValue(t *testing.T) {
	t.Parallel()
	text := `{"user":"u","right":1,"at":1}
{"user":"u","item":"i","Skill":"k","right":1,"at":2}
{"item":"i","user":"v","Skill":"k","right":0,"at":3}
`
	c := tabletest.Columns()
	c.ID = ""
	got, stats, err := tabletest.ReadText(t, text, c)
	if err != nil || len(got) != 2 || len(stats.Dropped) != 1 || stats.Dropped[0].Reason != "skill is empty" {
		t.Errorf("%+v, %+v, %v", got, stats, err)
	}
	f := tabletest.TextFile("log.json", text)
	if found, err := decode.Header(t.Context(), f); err != nil || strings.Join(found, " ") != "at right user Skill item" {
		t.Errorf("%q, %v", found, err)
	}
	// A key that is missing from every line is reported as misspelt.
	c.Skill = "skil"
	var fault *dataplane.InputError
	if _, _, err := tabletest.ReadText(t, text, c); !errors.As(err, &fault) || !strings.Contains(err.Error(), `no field "skil"`) {
		t.Errorf("%v", err)
	}
	// A key is found even if it first occurs late in the file.
	late := strings.Repeat(`{"user":"u","right":1,"at":1}`+"\n", 50_000) + `{"user":"u","skill":"k","right":1,"at":1}` + "\n"
	c.Skill = "skill"
	if got, _, err := tabletest.ReadText(t, late, c); err != nil || len(got) != 1 {
		t.Errorf("%d events, %v", len(got), err)
	}
}
