package serve_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/dkt/infer"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/worker/serve"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const window = 6

func vocabulary() []string { return []string{"7", "a b", `quo"te`, "ünder"} }

func shape() kernels.Shape { return kernels.Shape{Skills: 4, Embed: 3, Hidden: 10, Layers: 2} }

// storedModel is a model in a blob store, with a stage that serves it.
type storedModel struct {
	blobs     *lake.Memory
	params    *kernels.Params
	inputs    *dataplane.Inputs
	skills    []string
	items     []string // the items that have an embedding
	questions []checkpoint.Question
	mastered  *wire.MasteryPromise
	describe  func(*checkpoint.Model) // changes the metadata of the weights; may be nil
	manifest  wire.ModelManifest
	settings  wire.ServeSettings
	stage     wire.Stage
}

// storeModel stores and signs a model. It first calls spoil, which may modify the model.
func storeModel(t testing.TB, spoil func(k *storedModel)) *storedModel {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	noError(t, err)
	k := &storedModel{blobs: lake.NewMemory(), params: kernels.InitParams(shape(), 5), skills: vocabulary()}
	k.manifest = wire.ModelManifest{FormatVersion: 1, Model: "m", Engine: "kernels", Window: window}
	k.settings = wire.ServeSettings{Model: "m", Version: 3, Public: public}
	spoil(k)
	if k.manifest.Skills == nil {
		k.manifest.Skills = k.skills
	}
	info := checkpoint.Model{Skills: k.skills, Inputs: k.inputs, Items: k.items, Questions: k.questions, LongestPause: 1e9, Mastered: k.mastered}
	if k.describe != nil {
		k.describe(&info)
	}
	f, err := checkpoint.WeightsOf(k.params, info)
	noError(t, err)
	weights, _, err := k.blobs.Put(t.Context(), f)
	noError(t, err)
	if k.manifest.WeightsHash == "" {
		k.manifest.WeightsHash = kernels.HashWeights(k.params)
	}
	if k.manifest.Weights == "" {
		k.manifest.Weights = weights
	}
	text, err := json.Marshal(k.manifest)
	noError(t, err)
	hash, _, err := k.blobs.Put(t.Context(), bytes.NewReader(text))
	noError(t, err)
	if k.settings.Signature == nil {
		k.settings.Signature = ed25519.Sign(private, wire.SignedText(hash))
	}
	k.stage = wire.Stage{Name: "serve", Kind: stagekind.Serve, Run: jobfile.Service, Inputs: map[string]string{"manifest": hash, "weights": weights}}
	k.stage.Settings, err = json.Marshal(k.settings)
	noError(t, err)
	return k
}

func unchanged(*storedModel) {}

func (k *storedModel) config(t testing.TB) serve.Config {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	noError(t, err)
	server := serve.NewServer(l, l.Addr().String(), slog.New(slog.DiscardHandler))
	t.Cleanup(func() { noError(t, server.Close()) })
	return serve.Config{Server: server, Blobs: k.blobs, Stage: k.stage, Threads: 2, Kernels: "auto", Version: "1.2.3", Logger: slog.New(slog.DiscardHandler)}
}

// startReplica serves a model until the test ends.
func startReplica(t testing.TB, c serve.Config) *serve.Replica {
	t.Helper()
	r, err := serve.Start(t.Context(), c)
	noError(t, err)
	t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		noError(t, r.Close())
	})
	return r
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// response is a received HTTP response.
type response struct {
	status int
	kind   string
	body   string
}

func sendRequest(method, url, kind, text string) (a response, err error) {
	req, err := http.NewRequestWithContext(context.Background(), method, url, strings.NewReader(text))
	if err != nil {
		return a, err
	}
	if kind != "" {
		req.Header.Set("Content-Type", kind)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return a, err
	}
	defer resp.Body.Close() //nolint:errcheck // read only
	b, err := io.ReadAll(resp.Body)
	return response{resp.StatusCode, resp.Header.Get("Content-Type"), string(b)}, err
}

func post(t *testing.T, r *serve.Replica, path, kind, text string) response {
	t.Helper()
	a, err := sendRequest(http.MethodPost, "http://"+r.Addr()+path, kind, text)
	noError(t, err)
	return a
}

// wantProbabilities returns the probability of each skill after an interaction sequence, as
// dkt/infer computes it.
func wantProbabilities(t *testing.T, codes ...int32) []float32 {
	t.Helper()
	m, err := infer.New(kernels.InitParams(shape(), 5), window, "")
	noError(t, err)
	r := m.Whole(codes)
	noError(t, m.NewLane().All([]*cpu.Run{r}))
	return infer.Probabilities(r.Logits)
}

func predictions[T any](t *testing.T, a response) (p []T) {
	t.Helper()
	var v struct {
		Predictions []T `json:"predictions"`
	}
	if a.status != http.StatusOK || a.kind != "application/json" {
		t.Fatalf("%+v", a)
	}
	noError(t, json.Unmarshal([]byte(a.body), &v))
	return v.Predictions
}

func TestInvocations_ImplementScoringProtocol(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	long := make([]int32, 2*window+3)
	for k := range long {
		long[k] = int32(k % 8)
	}
	longText, _ := json.Marshal(long)
	for name, k := range map[string]struct {
		kind, text string
		want       [][]float32
	}{
		"seed":      {"application/json", `{"inputs": [[1, 2, 3]]}`, [][]float32{wantProbabilities(t, 1, 2, 3)}},
		"charset":   {"application/json; charset=UTF-8", `{"inputs": [[1, 2.0], [7]]}`, [][]float32{wantProbabilities(t, 1, 2), wantProbabilities(t, 7)}},
		"instances": {"application/json", `{"instances": [[0], {"skills": ["ünder", 7], "correct": [1, false]}]}`, [][]float32{wantProbabilities(t, 0), wantProbabilities(t, 7, 0)}},
		"long":      {"application/json", fmt.Sprintf(`{"inputs": [%s]}`, longText), [][]float32{wantProbabilities(t, long[2*window:]...)}},
		"accent":    {"application/json", `{"instances": [{"skills": ["u\u0308nder", " a b"], "correct": [1, 0]}]}`, [][]float32{wantProbabilities(t, 7, 2)}},
		"split": {
			"application/json",
			`{"dataframe_split": {"columns": ["n", "correct", "student", "skill"], "index": [4, 5, 6], "data": [[0, 1, "x", "a b"], [0, 0, 12, 7], [0, 1.0, "x", "7"]]}}`,
			[][]float32{wantProbabilities(t, 3, 1), wantProbabilities(t, 0)},
		},
		"records": {
			"application/json", `{"dataframe_records": [{"student": "x", "skill": "quo\"te", "correct": true}, {"correct": 0, "skill": 7, "student": "x"}]}`,
			[][]float32{wantProbabilities(t, 5, 0)},
		},
		"csv":    {"text/csv", "student,skill,correct\nx,a b,1\ny,\"quo\"\"te\",0\nx,7,0\n", [][]float32{wantProbabilities(t, 3, 0), wantProbabilities(t, 4)}},
		"picked": {"application/json", `{"inputs": [[1]], "params": {"skills": ["ünder", 7], "output": "list"}}`, [][]float32{{wantProbabilities(t, 1)[3], wantProbabilities(t, 1)[0]}}},
	} {
		if d := cmp.Diff(k.want, predictions[[]float32](t, post(t, r, "/invocations", k.kind, k.text))); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
	named := predictions[map[string]float32](t, post(t, r, "/invocations", "application/json", `{"inputs": [[1]], "params": {"output": "named"}}`))
	p := wantProbabilities(t, 1)
	if d := cmp.Diff([]map[string]float32{{"7": p[0], "a b": p[1], `quo"te`: p[2], "ünder": p[3]}}, named); d != "" {
		t.Error(d)
	}
	for path, text := range map[string]string{"/ping": "\n", "/health": "\n", "/version": "1.2.3"} {
		if a, err := sendRequest(http.MethodGet, "http://"+r.Addr()+path, "", ""); err != nil || a.status != http.StatusOK || a.body != text {
			t.Errorf("%s: %+v, %v", path, a, err)
		}
	}
}

// Data frames from pandas, MLflow's client and spreadsheets give the same predictions for the same answers.
func TestInvocations_AcceptEveryDataFrameFormat(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	want := [][]float32{wantProbabilities(t, 3, 0), wantProbabilities(t, 4)}
	for text, kind := range map[string]string{
		",student,skill,correct\n0,x,a b,True\n1,y,\"quo\"\"te\",False\n2,x,7,False\n":                                  "text/csv",
		"student,skill,correct,item\r\nx,a b,1.0,\r\ny,\"quo\"\"te\",0.0,NA\r\nx,7,0.0,\r\n":                            "text/csv; charset=utf-8",
		"\ufeff\"student\",\"skill\",\"correct\"\r\n\"x\",\"a b\",\"1,0\"\r\n\"y\",\"quo\"\"te\",\"0,0\"\r\nx,7,FALSCH": "text/csv",
		`{"dataframe_split": {"index": [0, 1, 2], "columns": ["student", "skill", "correct", 0, "item"],
			"data": [["x", "a b", "yes", NaN, NaN], ["y", "quo\"te", "no", -Infinity, NaN], ["x", 7, "No", 1.5, NaN]]}}`: "application/json",
		`{"inputs": {"student": ["x", "y", "x"], "skill": ["a b", "quo\"te", "7"], "correct": [true, 0.0, "0"]}, "signature_name": "predict"}`: "application/json",
		`{"instances": [{"student": "x", "skill": "a b", "correct": 1}, {"student": "y", "skill": "quo\"te", "correct": 0},
			{"student": "x", "skill": 7, "correct": "wrong", "item": null}], "id": "NaN \\"}`: "application/json",
		"\ufeff" + `{"inputs": [{"skills": ["a b", 7], "correct": ["right", "f"]}, [4]], "columns": NaN}`: "application/json; charset=utf-8",
	} {
		if d := cmp.Diff(want, predictions[[]float32](t, post(t, r, "/invocations", kind, text))); d != "" {
			t.Errorf("%s: %s", text, d)
		}
	}
}

// An unknown skill is reported, and does not affect the predictions for the other skills.
func TestInvocations_ReportAndSkipUnknownSkill(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	ask := func(text string) string { return post(t, r, "/invocations", "application/json", text).body }
	want := strings.TrimSuffix(strings.TrimSpace(ask(`{"inputs": [{"skills": ["7"], "correct": [1]}]}`)), "}")
	for text, unknown := range map[string]string{
		`{"inputs": [{"skills": ["7", "new", "new"], "correct": [1, 0, 1]}]}`:                                                                                                `, "unknown": ["new"]}`,
		`{"dataframe_records": [{"student": 1, "skill": ["7"], "correct": 1}, {"student": 1, "skill": "x", "correct": 0}, {"student": 1, "skill": ["y", 7], "correct": 0}]}`: `, "unknown": ["x", "7+y"]}`,
	} {
		if got := strings.TrimSpace(ask(text)); got != want+unknown {
			t.Errorf("%s: %s, want %s", text, got, want+unknown)
		}
	}
	p := wantProbabilities(t, 1)[0]
	for output, want := range map[string]string{
		"list": fmt.Sprintf(`{"predictions": [[null, %v]], "unknown": ["x"]}`, p), "named": fmt.Sprintf(`{"predictions": [{"7": %v}], "unknown": ["x"]}`, p),
	} {
		if got := strings.TrimSpace(ask(`{"inputs": [[1]], "params": {"skills": ["x", "7"], "output": "` + output + `"}}`)); got != want {
			t.Errorf("%s: %s, want %s", output, got, want)
		}
	}
}

func TestReplica_ExplainsInvalidRequests(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	for text, want := range map[string]string{
		`[[1, 2]]`:                              "the request is not a JSON object",
		``:                                      "the request is not a JSON object",
		`{"inputs": [[1]`:                       "the request is not valid JSON: unexpected end",
		`{}`:                                    "the request has none of inputs, instances",
		`{"inputs": [[1]], "instances": [[1]]}`: "both inputs and instances",
		`{"input": [[1]]}`:                      "the request has none of inputs, instances",
		`{"inputs": 3}`:                         "inputs is not a list",
		`{"inputs": []}`:                        "inputs is empty",
		`{"inputs": [1, 2]}`:                    "inputs[0] is 1; expected a list",
		`{"inputs": [null]}`:                    "inputs[0] is null; expected a list",
		`{"inputs": [[1], []]}`:                 "inputs[1] is empty",
		`{"inputs": [[1, 8]]}`:                  "inputs[0][1]: code 8 is not from 0 to 7",
		`{"inputs": [[-1]]}`:                    "inputs[0][0]: code -1",
		`{"inputs": [[1.5]]}`:                   "inputs[0][0] is 1.5; expected an interaction code",
		`{"inputs": [[1, "a"]]}`:                `inputs[0][1] is "a"; expected`,
		`{"inputs": [[1, null]]}`:               "inputs[0][1] is null; expected",
		`{"inputs": [[99999999999]]}`:           "inputs[0][0] is 99999999999",
		`{"inputs": [{"skills": []}]}`:          "inputs[0] is empty",
		`{"inputs": [[NaN]]}`:                   "inputs[0][0] is null; expected",
		`{"inputs": {"student": ["x"], "skill": ["7"]}}`:                                                           `inputs: column "correct" is missing`,
		`{"inputs": {"student": ["x"], "skill": ["7"], "correct": []}}`:                                            "inputs: the columns do not have the same length",
		`{"inputs": {"student": ["secret"], "skill": ["7"], "correct": [null]}}`:                                   "inputs, row 0, column correct is empty; expected 0 or 1",
		`{"instances": [{"skills": ["b"], "correct": [1]}]}`:                                                       `instances[0].skills[0]: skill "b" is not one of the 4`,
		`{"instances": [[1], {"skills": ["7"], "correct": []}]}`:                                                   "instances[1] has 1 skills but 0 values of correct",
		`{"instances": [{"skills": ["7"], "correct": [2]}]}`:                                                       "instances[0].correct[0] is 2; expected 0 or 1",
		`{"instances": [{"skills": [[]], "correct": [1]}]}`:                                                        "instances[0].skills[0] is []; expected the name",
		`{"instances": [{"skill": ["7"], "correct": [1]}]}`:                                                        `instances[0]: field "skill" is unknown`,
		`{"instances": [{"skills": "7", "correct": [1]}]}`:                                                         `instances[0] is {"skills": "7", "correct": [1]}; expected`,
		`{"dataframe_split": {"columns": ["student", "skill"], "data": []}}`:                                       `column "correct" is missing`,
		`{"dataframe_split": {"columns": ["student", "skill", "correct"], "data": []}}`:                            "dataframe_split.data is empty",
		`{"dataframe_split": {"columns": ["student", "skill", "correct"], "data": [["s", "7"]]}}`:                  "dataframe_split.data[0] has 2 values",
		`{"dataframe_split": {"columns": ["student", "skill", "correct"], "data": [["s", "7", 1], ["s", "", 1]]}}`: `dataframe_split.data[1], column skill is empty`,
		`{"dataframe_split": [1]}`:                                                                                 "dataframe_split: expected",
		`{"dataframe_records": [{"skill": "7", "correct": 1}]}`:                                                    `dataframe_records[0]: column "student" is missing`,
		`{"dataframe_records": [{"student": null, "skill": "7", "correct": 1}]}`:                                   "dataframe_records[0], column student: expected",
		`{"dataframe_records": [{"student": "secret", "skill": "7", "correct": ""}]}`:                              "dataframe_records[0], column correct is empty; expected 0 or 1",
		`{"dataframe_records": {}}`:                                                                                "dataframe_records: expected a list",
		`{"inputs": [[1]], "params": []}`:                                                                          "params is not an object",
		`{"inputs": [[1]], "params": {"top": 3}}`:                                                                  "params.top is unknown",
		`{"inputs": [[1]], "params": {"skills": []}}`:                                                              "params.skills: expected a list of 1 to 4",
		`{"inputs": [[1]], "params": {"skills": ["y", "x"]}}`:                                                      `params.skills[0]: skill "y"`,
		`{"inputs": [[1]], "params": {"skills": ["7", null]}}`:                                                     `params.skills[1] is empty`,
		`{"inputs": [[1]], "params": {"skills": ["7", 7]}}`:                                                        `params.skills[1]: skill "7" is listed twice`,
		`{"inputs": [[1]], "params": {"output": "xml"}}`:                                                           "params.output is xml",
		`{"inputs": [` + strings.Repeat("[1],", 10_000) + `[1]]}`:                                                  "inputs has 10001 sequences, at most 10000",
	} {
		checkRefused(t, post(t, r, "/invocations", "application/json", text), text, want)
	}
	for text, want := range map[string]string{
		"":                                    "the CSV has no header",
		"student,skill\n":                     `the CSV's header: column "correct" is missing`,
		"student,skill,correct\n":             "the CSV is empty",
		"student;skill;correct\nx;7;1\n":      "the CSV's header has no comma",
		"student,skill,correct\nsecret,7,2\n": "row 2 of the CSV, column correct is 2",
		"student,skill,correct\nx,q,1":        `row 2 of the CSV, column skill: skill "q" is not one of the 4`,
		"student,skill,correct\nx,7\n":        "row 2 of the CSV: record on line 2: wrong number of fields",
	} {
		checkRefused(t, post(t, r, "/invocations", "text/csv", text), text, want)
	}
	for _, kind := range []string{"", "text/plain", "application/xml", "application/json; charset=latin1", "text/csv; header=present", "a/b/c"} {
		if a := post(t, r, "/invocations", kind, `{"inputs": [[1]]}`); a.status != http.StatusUnsupportedMediaType || !strings.HasPrefix(a.kind, "text/plain") {
			t.Errorf("%q: %+v", kind, a)
		}
	}
	if a, err := sendRequest(http.MethodGet, "http://"+r.Addr()+"/invocations", "", ""); err != nil || a.status != http.StatusMethodNotAllowed {
		t.Errorf("GET: %+v, %v", a, err)
	}
}

func checkRefused(t *testing.T, a response, text, want string) {
	t.Helper()
	var e struct {
		Code    string `json:"error_code"`
		Message string `json:"message"`
	}
	if err := json.Unmarshal([]byte(a.body), &e); err != nil || a.status != http.StatusBadRequest || e.Code != "BAD_REQUEST" {
		t.Errorf("%.80s: %+v", text, a)
	}
	if !strings.Contains(e.Message, want) || strings.Contains(e.Message, "\n") || strings.Contains(e.Message, "secret") {
		t.Errorf("%.80s: %q, want %q", text, e.Message, want)
	}
}

func TestStart_RejectsModelThatDoesNotMatchItsSignature(t *testing.T) {
	other := func(f func(k *storedModel)) func(t *testing.T) *storedModel {
		return func(t *testing.T) *storedModel { return storeModel(t, f) }
	}
	for name, c := range map[string]struct {
		make func(t *testing.T) *storedModel
		want string
	}{
		"signature": {other(func(k *storedModel) { k.settings.Signature = make([]byte, 64) }), "it is not signed with"},
		"key":       {other(func(k *storedModel) { k.settings.Public = k.settings.Public[1:] }), "it is not signed with"},
		"another manifest": {func(t *testing.T) *storedModel {
			k := storeModel(t, unchanged)
			hash, _, err := k.blobs.Put(t.Context(), strings.NewReader(`{"format_version": 1, "model": "m"}`))
			noError(t, err)
			k.stage.Inputs["manifest"] = hash
			return k
		}, "it is not signed with"},
		"another model":   {other(func(k *storedModel) { k.manifest.Model = "n" }), "its manifest belongs to model n"},
		"format":          {other(func(k *storedModel) { k.manifest.FormatVersion = 2 }), "format 2"},
		"engine":          {other(func(k *storedModel) { k.manifest.Engine = "graph" }), "model.engine: graph"},
		"another weights": {other(func(k *storedModel) { k.manifest.Weights = strings.Repeat("0", 64) }), "its weights do not match its manifest"},
		"other numbers":   {other(func(k *storedModel) { k.manifest.WeightsHash = "abc" }), "its weights hash to"},
		"other skills":    {other(func(k *storedModel) { k.manifest.Skills = []string{"1", "2", "3", "4"} }), "different skills"},
		"window":          {other(func(k *storedModel) { k.manifest.Window = 0 }), "window is 0"},
		"inputs": {other(func(k *storedModel) {
			s := shape()
			s.Kinds = 4
			k.params, k.inputs = kernels.InitParams(s, 1), &dataplane.Inputs{Names: []string{"elapsed"}, Paces: []int32{5}}
		}), "does not match its skills and inputs"},
		"items": {other(func(k *storedModel) {
			ofReKT(k)
			k.items = k.items[1:]
		}), "weights for 3 items, but lists 2 item names"},
	} {
		k := c.make(t)
		r, err := serve.Start(t.Context(), k.config(t))
		if err == nil {
			t.Errorf("%s: served", name)
			noError(t, r.Close())
			continue
		}
		if _, fatal := errors.AsType[*dataplane.InputError](err); !fatal || !strings.HasPrefix(err.Error(), "model m, version 3: ") || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	k := storeModel(t, unchanged)
	k.stage.Settings = []byte("{")
	if _, err := serve.Start(t.Context(), k.config(t)); err == nil || !strings.Contains(err.Error(), "settings of stage serve") {
		t.Errorf("settings: %v", err)
	}
}

// alteredBlobs corrupts one blob, and does not verify its hash.
type alteredBlobs struct {
	*lake.Memory
	hash string
}

func (a alteredBlobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	rc, err := a.Memory.Get(ctx, hash)
	if err != nil || hash != a.hash {
		return rc, err
	}
	b, err := io.ReadAll(rc)
	b[len(b)-3] ^= 1
	return io.NopCloser(bytes.NewReader(b)), err
}

// lostBlobs fails with a connection error for one blob.
type lostBlobs struct {
	*lake.Memory
	hash string
}

var errLost = errors.New("connection lost")

func (l lostBlobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if hash == l.hash {
		return nil, errLost
	}
	return l.Memory.Get(ctx, hash)
}

// A failure to read a blob may be temporary, so it must not be an input error, which would fail the stage without a
// retry.
func TestStart_LostConnectionIsNotAnInputError(t *testing.T) {
	k := storeModel(t, withInputs)
	for _, hash := range []string{k.stage.Inputs["manifest"], k.stage.Inputs["weights"], k.inputs.Items} {
		c := k.config(t)
		c.Blobs = lostBlobs{k.blobs, hash}
		_, err := serve.Start(t.Context(), c)
		if _, fatal := errors.AsType[*dataplane.InputError](err); fatal || !errors.Is(err, errLost) {
			t.Errorf("%T: %v", err, err)
		}
	}
}

func TestStart_RejectsCorruptBlobs(t *testing.T) {
	for _, input := range []string{"weights", "manifest"} {
		k := storeModel(t, unchanged)
		c := k.config(t)
		c.Blobs = alteredBlobs{k.blobs, k.stage.Inputs[input]}
		if r, err := serve.Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), "corrupt") {
			t.Errorf("%s: %v, %v", input, r, err)
		}
	}
}
